// Command published searches for published bugs, and prints the table of docs/findings.md. Run it in
// the folder with the suites:
//
//	go run . [flags] [BUG…]
//
// It exits with 1 if a fixed version shows its bug, and with 2 if it cannot search.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

var errNotFixed = errors.New("a fixed version has failed like the buggy one")

func main() {
	var t table
	flag.StringVar(&t.peerlab, "peerlab", "", "the binary of peerlab (default: built from this checkout)")
	flag.IntVar(&t.seeds, "seeds", 10000, "the most seeds for each version")
	flag.DurationVar(&t.search, "search", 10*time.Minute, "the CPU time to search for each bug")
	flag.DurationVar(&t.shrink, "shrink", 3*time.Minute, "the longest time to shrink a failure")
	flag.DurationVar(&t.fixed, "fixed", 3*time.Minute, "the CPU time to search in each fixed version")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	err := t.print(ctx, os.Stdout, flag.Args())
	stop()
	if err == nil {
		return
	}
	fmt.Fprintln(os.Stderr, "published:", err)
	if errors.Is(err, errNotFixed) {
		os.Exit(1)
	}
	os.Exit(2)
}

// table has the settings of a measurement. A limit of 0 leaves out that part.
type table struct {
	peerlab               string
	seeds                 int
	search, shrink, fixed time.Duration
}

// print prints a row of Markdown for each named bug, or for all.
func (t table) print(ctx context.Context, out io.Writer, names []string) error {
	chosen, err := choose(names)
	if err != nil {
		return err
	}
	if t.peerlab == "" {
		dir, err := os.MkdirTemp("", "published")
		if err != nil {
			return err
		}
		defer os.RemoveAll(dir)
		if t.peerlab, err = buildPeerlab(ctx, dir); err != nil {
			return err
		}
	}
	fmt.Fprintln(out, "| bug | found | seeds | CPU | faults | in the fixed version |\n| --- | --- | --- | --- | --- | --- |")
	var verdict error
	for _, b := range chosen {
		r, err := t.measure(ctx, b)
		if err := errors.Join(err, ctx.Err()); err != nil {
			return err
		}
		fmt.Fprintf(out, "| [%s](%s) | %s |\n", b.name, b.report, strings.Join(r.cells(), " | "))
		if r.fixed.found {
			verdict = errNotFixed
		}
	}
	return verdict
}

// measure searches for a bug, shrinks its failure, and searches the fixed version.
func (t table) measure(ctx context.Context, b bug) (r row, err error) {
	buggy := lab{t.peerlab, []string{b.name + ".lab"}}
	if r.buggy, err = buggy.search(ctx, b.sign, t.seeds, t.search); err != nil {
		return r, err
	}
	if r.buggy.found && t.shrink > 0 {
		if r.faults, err = buggy.shrink(ctx, b.sign, r.buggy.seeds, t.shrink); err != nil {
			return r, err
		}
	}
	fixed := lab{t.peerlab, []string{b.name + ".lab", "--set", b.fix}}
	r.fixed, err = fixed.search(ctx, b.sign, t.seeds, t.fixed)
	return r, err
}

// choose returns the named bugs, or all.
func choose(names []string) ([]bug, error) {
	if len(names) == 0 {
		return bugs, nil
	}
	var known []string
	for _, b := range bugs {
		known = append(known, b.name)
	}
	var chosen []bug
	for _, name := range names {
		i := slices.Index(known, name)
		if i < 0 {
			return nil, fmt.Errorf("there is no bug %q; write flags first, and then some of %s", name, strings.Join(known, ", "))
		}
		chosen = append(chosen, bugs[i])
	}
	return chosen, nil
}

// buildPeerlab builds the peerlab of this checkout into a folder, and returns its path.
func buildPeerlab(ctx context.Context, dir string) (string, error) {
	path := filepath.Join(dir, "peerlab.exe") // Windows needs the suffix
	// After -trimpath, peerlab would not find its own source from here.
	cmd := exec.CommandContext(ctx, "go", "build", "-C", "../..", "-trimpath=false", "-o", path, "./cmd/peerlab")
	if out, err := cmd.CombinedOutput(); err != nil {
		return "", fmt.Errorf("build peerlab, which only works in examples/published of a checkout: %w\n%s", err, out)
	}
	return path, nil
}
