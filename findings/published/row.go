package main

import (
	"fmt"
	"strconv"
)

// row has the measurements for one bug.
type row struct {
	buggy, fixed result
	faults       string // after shrinking
}

// cells returns the cells after the name of the bug.
func (r row) cells() []string {
	if r.buggy.seeds == 0 {
		return []string{"not run", "", "", "", r.fixedCell()}
	}
	found := "no"
	if r.buggy.found {
		found = "yes"
	}
	seeds := strconv.Itoa(r.buggy.seeds) + r.buggy.remarks()
	return []string{found, seeds, r.buggy.time(), r.faults, r.fixedCell()}
}

func (r row) fixedCell() string {
	switch {
	case r.fixed.seeds == 0:
		return "not run"
	case r.fixed.found:
		return fmt.Sprintf("**fails with seed %d**", r.fixed.seeds)
	}
	return fmt.Sprintf("not in %d seeds, %s%s", r.fixed.seeds, r.fixed.time(), r.fixed.remarks())
}

func (r result) time() string { return fmt.Sprintf("%.0f s", r.cpu.Seconds()) }

// remarks describes the seeds that neither passed nor showed the bug.
func (r result) remarks() (text string) {
	if r.empty > 0 {
		text += fmt.Sprintf("; %d inconclusive", r.empty)
	}
	if len(r.others) > 0 {
		text += fmt.Sprintf("; other failures: %d, first with seed %d", len(r.others), r.others[0])
	}
	return text
}
