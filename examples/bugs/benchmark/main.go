// Command benchmark counts how often chaos finds the bug of each program, shrinks some failures, and
// checks that the twin passes. Run it in the folder with the suites:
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
	"runtime"
	"slices"
	"strings"
)

// The errors that give the exit code 1.
var (
	errMissed = errors.New("no seed has shown the bug; try more with --seeds")
	errTwin   = errors.New("the fixed twin has failed")
)

func isVerdict(err error) bool { return errors.Is(err, errMissed) || errors.Is(err, errTwin) }

// fewest has the least number of lines in a block "faults" that is known to show each bug.
var fewest = map[string]int{
	"backup": 0, "index": 1, "set": 1, "lease": 1, "permit": 1, "tombstone": 1, "vote": 2, "ticket": 2, "hints": 1, "ledger": 3, "mirror": 3,
}

func main() {
	var b benchmark
	flag.IntVar(&b.seeds, "seeds", 200, "number of seeds for each program")
	flag.IntVar(&b.shrinks, "shrink", 5, "number of failures to shrink for each program")
	flag.IntVar(&b.jobs, "jobs", runtime.GOMAXPROCS(0), "number of simulations at the same time")
	flag.BoolVar(&b.fast, "fast", false, "simulate faster, but not repeatably, and shrink nothing")
	flag.BoolVar(&b.count, "count", true, "count all failing seeds instead of stopping at the first")
	flag.BoolVar(&b.twins, "twins", true, "also check the fixed twins")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	err := b.run(ctx, os.Stdout, flag.Args())
	stop()
	if err == nil {
		return
	}
	fmt.Fprintln(os.Stderr, "benchmark:", err)
	if isVerdict(err) {
		os.Exit(1)
	}
	os.Exit(2)
}

type benchmark struct {
	seeds, shrinks, jobs int
	fast, count, twins   bool
	warm                 bool   // whether the simulation is compiled
	dir                  string // a temporary folder for the lab, and for the suites that it writes
}

// run prints a row for each program. Without names, it takes all programs.
func (b *benchmark) run(ctx context.Context, out io.Writer, names []string) error {
	if b.shrinks < 0 {
		return fmt.Errorf("--shrink is %d; use 0 or more", b.shrinks)
	}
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
	fmt.Fprintf(out, row, "PROGRAM", "BUG", "PER CPU MIN", "FAULTS", "FEWEST", "CPU S", "TWIN", "FAILED STEP")
	var verdict error
	for _, suite := range suites {
		name := strings.TrimSuffix(suite, ".lab")
		switch err := b.measure(ctx, out, name); {
		case isVerdict(err):
			verdict = errors.Join(verdict, fmt.Errorf("%s: %w", name, err))
		case err != nil:
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	return verdict
}

const row = "%-10s  %-16s  %11s  %6s  %6v  %5s  %-16s  %s\n"

// measure prints the row of a program.
func (b *benchmark) measure(ctx context.Context, out io.Writer, name string) error {
	suite, err := os.ReadFile(name + ".lab")
	if err != nil {
		return err
	}
	if b.count && !b.warm { // the first run compiles, which must not count
		b.warm = true
		if _, err := b.search(ctx, suite, "buggy", 1); err != nil {
			return err
		}
	}
	bug, err := b.search(ctx, suite, "buggy", b.seeds)
	if err != nil {
		return err
	}
	rate, faults, cpu := "-", "-", "-"
	if b.count {
		rate = fmt.Sprintf("%.1f", float64(bug.failed)/bug.cpu.Minutes())
	}
	if seeds := bug.seeds[:min(len(bug.seeds), b.shrinks)]; len(seeds) > 0 && !b.fast {
		if faults, cpu, err = b.shrink(ctx, suite, seeds); err != nil {
			return err
		}
	}
	var twin result
	if b.twins {
		if twin, err = b.search(ctx, suite, "fixed", b.seeds); err != nil {
			return err
		}
	}
	step := bug.step
	if twin.failed > 0 {
		step = fmt.Sprintf("%s (twin, seeds %v)", twin.step, twin.seeds)
	}
	fmt.Fprintf(out, row, name, bug, rate, faults, fewest[name], cpu, twin, step)
	switch {
	case twin.failed > 0:
		return errTwin
	case bug.failed == 0:
		return errMissed
	}
	return nil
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
