// Command published searches for published bugs, and prints the rows of docs/findings.md. Run it in
// the directory with the suites:
//
//	go run . [flags] [BUG…]
//
// It exits with 1 if a fixed version shows its bug, and with 2 if it cannot search.
package main

import (
	"context"
	"flag"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"peerlab.example/driver"
)

const errNotFixed = driver.Verdict("a fixed version has failed like the buggy one")

func main() {
	var t table
	flag.StringVar(&t.peerlab, "peerlab", "", "the binary of peerlab (default: built from this checkout)")
	flag.IntVar(&t.seeds, "seeds", 10000, "the most seeds for each version")
	flag.DurationVar(&t.search, "search", 10*time.Minute, "the CPU time to search for each bug")
	flag.DurationVar(&t.shrink, "shrink", 3*time.Minute, "the longest time to shrink a failure")
	flag.DurationVar(&t.fixed, "fixed", 3*time.Minute,
		"the CPU time to search in each fixed version; unless it is 0, that gets at least the seeds that its bug needed")
	flag.Parse()
	os.Exit(driver.Run("published", func(ctx context.Context, dir string) error {
		return t.print(ctx, os.Stdout, dir, flag.Args())
	}))
}

// table has the settings of a measurement. A limit of 0 leaves out that part.
type table struct {
	peerlab               string
	seeds                 int
	search, shrink, fixed time.Duration
}

// print prints a row of Markdown for each named bug, or for all. dir is a temporary directory.
func (t table) print(ctx context.Context, out io.Writer, dir string, names []string) error {
	chosen, err := choose(names)
	if err != nil {
		return err
	}
	lab := driver.Lab{Path: t.peerlab, Dir: dir}
	if t.peerlab == "" {
		if lab, err = buildPeerlab(ctx, dir); err != nil {
			return err
		}
	}
	var verdict error
	last := ""
	for _, b := range chosen {
		if head := b.head(); head != last {
			fmt.Fprint(out, head)
			last = head
		}
		r, err := t.measure(ctx, lab, b)
		if err != nil {
			return err
		}
		fmt.Fprintf(out, "| [%s](%s) | %s |\n", b.name, b.report, strings.Join(r.cells(), " | "))
		if r.fixed.found {
			verdict = errNotFixed
		}
	}
	return verdict
}

// head returns the head of the table that has this bug.
func (b bug) head() string {
	const columns = " | found | seeds | CPU | faults | in the fixed version |\n| --- | --- | --- | --- | --- | --- |\n"
	if slices.ContainsFunc(blind, func(other bug) bool { return other.name == b.name }) {
		return "\n| bug, with a blind suite" + columns
	}
	return "| bug" + columns
}

// measure searches for a bug, shrinks its failure, and searches the fixed version.
func (t table) measure(ctx context.Context, lab driver.Lab, b bug) (r row, err error) {
	buggy, fixed := b.versions(lab)
	if r.buggy, err = buggy.search(ctx, 0, t.seeds, t.search); err != nil {
		return r, err
	}
	if r.buggy.found && t.shrink > 0 {
		if r.faults, err = buggy.shrink(ctx, r.buggy.seeds, t.shrink); err != nil {
			return r, err
		}
	}
	needed := 0 // fewer seeds would say nothing about the fix
	if r.buggy.found {
		needed = r.buggy.seeds
	}
	r.fixed, err = fixed.search(ctx, needed, t.seeds, t.fixed)
	return r, err
}

// choose returns the named bugs, or all.
func choose(names []string) ([]bug, error) {
	return driver.Choose("bug", slices.Concat(bugs, blind), func(b bug) string { return b.name }, names)
}

// buildPeerlab builds the peerlab of this checkout into a directory.
func buildPeerlab(ctx context.Context, dir string) (driver.Lab, error) {
	lab, err := driver.Build(ctx, dir, "../..", "./cmd/peerlab")
	if err != nil {
		return lab, fmt.Errorf("build peerlab, which only works in findings/published of a checkout: %w", err)
	}
	return lab, nil
}
