package main

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"
)

// result is what one call of explore found.
type result struct {
	runs, failed int
	empty        int    // the runs with nothing to judge
	seeds        []int  // those that failed
	step         string // what failed first
	faults       int    // after shrinking
	cpu          time.Duration
}

func (r result) String() string {
	switch {
	case r.failed > 0:
		return fmt.Sprintf("%d of %d fail", r.failed, r.runs)
	case r.empty > 0:
		return fmt.Sprintf("%d pass, %d empty", r.runs-r.empty, r.empty)
	case r.runs > 0:
		return fmt.Sprintf("%d pass", r.runs)
	}
	return "-"
}

// parse takes the figures from the file of "explore --json".
func parse(data []byte) (result, error) {
	var file struct {
		Runs, Failed, Empty int
		Failures            []struct {
			Text, Result string
			Seeds        []int
			Shrunk       struct{ Faults []string }
		}
	}
	err := json.Unmarshal(data, &file)
	r := result{runs: file.Runs, failed: file.Failed, empty: file.Empty}
	for _, f := range file.Failures {
		if f.Result == "broken" {
			r.step, r.seeds, r.faults = cmp.Or(r.step, f.Text), append(r.seeds, f.Seeds...), len(f.Shrunk.Faults)
		}
	}
	slices.Sort(r.seeds)
	return r, err
}

// search counts the failures of one twin.
func (b *benchmark) search(ctx context.Context, suite []byte, twin string, seeds int) (result, error) {
	flags := []string{"--set", "twin=" + twin, "--seeds", fmt.Sprint("1..", seeds), "--shrink", "0"}
	if !b.count {
		flags = append(flags, "--until-failure")
	}
	return b.explore(ctx, suite, flags...)
}

// shrink shrinks the failure of each seed. It returns two medians: the faults that remain, and the CPU seconds.
func (b *benchmark) shrink(ctx context.Context, suite []byte, seeds []int) (faults, cpu string, err error) {
	var counts, seconds []float64
	for _, seed := range seeds {
		r, err := b.explore(ctx, suite, "--seeds", fmt.Sprint(seed, "..", seed))
		if err != nil {
			return "", "", err
		}
		if r.failed == 0 {
			return "", "", fmt.Errorf("seed %d has failed in the search, but not alone", seed)
		}
		counts, seconds = append(counts, float64(r.faults)), append(seconds, r.cpu.Seconds())
	}
	return fmt.Sprint(median(counts)), fmt.Sprintf("%.0f", median(seconds)), nil
}

func median(values []float64) float64 {
	slices.Sort(values)
	return (values[(len(values)-1)/2] + values[len(values)/2]) / 2
}

// explore runs "coordinator explore" on the text of a suite.
func (b *benchmark) explore(ctx context.Context, suite []byte, flags ...string) (result, error) {
	path := filepath.Join(b.dir, "suite.lab")
	if err := os.WriteFile(path, suite, 0o600); err != nil {
		return result{}, err
	}
	if b.fast {
		flags = append(flags, "--fast")
	}
	saved := filepath.Join(b.dir, "result.json")
	args := append([]string{"coordinator", "explore", path, "--json", saved, "--jobs", strconv.Itoa(b.jobs)}, flags...)
	cmd := exec.CommandContext(ctx, b.lab(), args...)
	cmd.Cancel = func() error { // an interrupted lab removes its temporary files
		if cmd.Process.Signal(os.Interrupt) != nil {
			return cmd.Process.Kill()
		}
		return nil
	}
	output, err := cmd.CombinedOutput()
	data, _ := os.ReadFile(saved) // parse refuses an empty file
	r, unreadable := parse(data)
	if ctx.Err() != nil || unreadable != nil || r.failed == 0 && (err != nil || r.runs == 0) {
		return r, fmt.Errorf("explore %s: %v\n%s", strings.Join(flags, " "), cmd.ProcessState, output)
	}
	r.cpu = cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime() // on Unix, with its workers
	return r, nil
}
