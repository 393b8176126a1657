// Command benchmark searches for the bug of each program, and checks that its twin passes. Run it in
// the folder with the suites:
//
//	go run ./benchmark [flags] [PROGRAM…]
//
// It exits with 1 if a bug is not found or a twin fails, and with 2 if it cannot search.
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
)

var errFailed = errors.New("a bug was not found, or a twin failed")

func main() {
	var b benchmark
	flag.IntVar(&b.seeds, "seeds", 200, "number of seeds for each program")
	flag.BoolVar(&b.fast, "fast", false, "simulate faster, but not repeatably")
	flag.BoolVar(&b.count, "count", false, "count all failing seeds instead of stopping at the first")
	flag.BoolVar(&b.twins, "twins", true, "also check the fixed twins")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	err := b.run(ctx, os.Stdout, flag.Args())
	stop()
	if err == nil {
		return
	}
	fmt.Fprintln(os.Stderr, "benchmark:", err)
	if errors.Is(err, errFailed) {
		os.Exit(1)
	}
	os.Exit(2)
}

type benchmark struct {
	seeds              int
	fast, count, twins bool
	dir                string // a temporary folder for the lab, and for the suites that it writes
}

// run prints a row for each program. Without names, it takes all programs.
func (b *benchmark) run(ctx context.Context, out io.Writer, names []string) error {
	suites, err := findSuites(names)
	if err != nil {
		return err
	}
	if b.dir, err = os.MkdirTemp("", "bugs"); err != nil {
		return err
	}
	defer os.RemoveAll(b.dir)
	if output, err := exec.CommandContext(ctx, "go", "build", "-o", b.lab(), ".").CombinedOutput(); err != nil {
		return fmt.Errorf("build the lab: %w\n%s", err, output)
	}
	const row = "%-10s  %-24s  %-24s  %s\n"
	fmt.Fprintf(out, row, "PROGRAM", "BUG", "TWIN", "FAILED STEP")
	var verdict error
	for _, suite := range suites {
		bug, err := b.explore(ctx, suite, "buggy")
		if err != nil {
			return err
		}
		var twin result
		if b.twins {
			if twin, err = b.explore(ctx, suite, "fixed"); err != nil {
				return err
			}
		}
		step := bug.step
		if twin.first != 0 {
			step = twin.step
		}
		fmt.Fprintf(out, row, strings.TrimSuffix(suite, ".lab"), bug, twin, step)
		if bug.first == 0 || twin.first != 0 {
			verdict = errFailed
		}
	}
	return verdict
}

// lab returns the path of the executable. Windows needs the suffix.
func (b *benchmark) lab() string { return filepath.Join(b.dir, "bugs.exe") }

// findSuites returns the suites of the named programs, or of all.
func findSuites(names []string) ([]string, error) {
	all, _ := filepath.Glob("*.lab")
	all = slices.DeleteFunc(all, func(suite string) bool { return strings.Contains(suite, ".seed-") })
	if len(all) == 0 {
		return nil, errors.New("there are no suites here; run this in examples/bugs")
	}
	if len(names) == 0 {
		return all, nil
	}
	var suites []string
	for _, name := range names {
		if !slices.Contains(all, name+".lab") {
			known := strings.ReplaceAll(strings.Join(all, ", "), ".lab", "")
			return nil, fmt.Errorf("there is no program %q; write flags first, and then some of %s", name, known)
		}
		suites = append(suites, name+".lab")
	}
	return suites, nil
}
