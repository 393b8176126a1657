// Command benchmark counts how often chaos finds the bug of each program, shrinks some failures, and
// checks that the twin passes. Run it in the directory with the suites:
//
//	go run ./benchmark [flags] [PROGRAM…]
//	go run ./benchmark --raft|--paxos|--tags [flags] [MISTAKE…]
//	go run ./benchmark --services [flags] [SERVICE…]
//
// It exits with 1 if a bug is not found or a twin fails, and with 2 if it cannot search. A missed
// mistake, or bug of a service, only lowers the score.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"time"

	"peerlab.example/driver"
)

const (
	errMissed = driver.Verdict("no seed has shown the bug; try more with --seeds")
	errTwin   = driver.Verdict("the fixed twin has failed")
)

// fewest has the least number of lines in a block "faults" that is known to show each bug.
var fewest = map[string]int{
	"backup": 0, "index": 1, "set": 1, "lease": 1, "permit": 1, "tombstone": 1, "vote": 2, "ticket": 2, "hints": 1, "ledger": 3, "mirror": 3,
}

func main() {
	var b benchmark
	flag.IntVar(&b.seeds, "seeds", 200, "number of seeds for each program")
	flag.IntVar(&b.first, "first", 1, "the first seed")
	flag.IntVar(&b.shrinks, "shrink", 5, "number of failures to shrink for each program")
	flag.IntVar(&b.jobs, "jobs", runtime.GOMAXPROCS(0), "number of simulations at the same time")
	flag.BoolVar(&b.fast, "fast", false, "simulate with --fast")
	flag.BoolVar(&b.count, "count", true, "count all failing seeds instead of stopping at the first")
	flag.BoolVar(&b.twins, "twins", true, "also check the fixed twins")
	wanted := map[string]*bool{}
	for _, name := range []string{"raft", "paxos", "tags"} {
		wanted[name] = flag.Bool(name, false, "search for the mistakes in ./"+name+" instead, with one job and without shrinking")
	}
	wantServices := flag.Bool("services", false, "search for the bugs in ./services instead; implies --fast")
	flag.DurationVar(&b.budget, "budget", 30*time.Second, "the CPU time for each mistake or service")
	flag.Parse()
	maps.DeleteFunc(wanted, func(_ string, given *bool) bool { return !*given })
	os.Exit(driver.Run("benchmark", func(ctx context.Context, dir string) error {
		switch {
		case b.budget <= 0:
			return fmt.Errorf("--budget is %s; use a positive time, such as 30s", b.budget)
		case *wantServices && len(wanted) > 0:
			return errors.New("--services has its own score; run it without --raft, --paxos and --tags")
		case *wantServices:
			return b.scoreServices(ctx, os.Stdout, dir, flag.Args())
		case len(wanted) > 0:
			return b.scoreMistakes(ctx, os.Stdout, dir, slices.Collect(maps.Keys(wanted)), flag.Args())
		}
		return b.run(ctx, os.Stdout, dir, flag.Args())
	}))
}

type benchmark struct {
	first, seeds       int
	shrinks, jobs      int
	budget             time.Duration
	fast, count, twins bool
	lab                driver.Lab            // of the programs with twins, or of the services
	labs               map[string]driver.Lab // of the programs with mistakes
}

// run prints a row for each program. Without names, it takes all programs. dir is a temporary directory.
func (b *benchmark) run(ctx context.Context, out io.Writer, dir string, names []string) error {
	if b.shrinks < 0 {
		return fmt.Errorf("--shrink is %d; use 0 or more", b.shrinks)
	}
	suites, err := findSuites(names)
	if err != nil {
		return err
	}
	if b.lab, err = driver.Build(ctx, dir, "."); err != nil {
		return fmt.Errorf("build the lab: %w", err)
	}
	if b.count {
		if err := b.lab.Warm(ctx, b.args(suites[0])...); err != nil {
			return err
		}
	}
	fmt.Fprintf(out, row, "PROGRAM", "BUG", "PER CPU MIN", "FAULTS", "FEWEST", "CPU S", "TWIN", "FAILED STEP")
	var verdict error
	for _, suite := range suites {
		name := programOf(suite)
		switch err := b.measure(ctx, out, suite); {
		case driver.IsVerdict(err):
			verdict = errors.Join(verdict, fmt.Errorf("%s: %w", name, err))
		case err != nil:
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	return verdict
}

const row = "%-10s  %-16s  %11s  %6s  %6v  %5s  %-16s  %s\n"

// measure prints the row of a program.
func (b *benchmark) measure(ctx context.Context, out io.Writer, suite string) error {
	bug, err := b.search(ctx, suite, "buggy")
	if err != nil {
		return err
	}
	rate, faults, cpu := "-", "-", "-"
	if b.count {
		rate = fmt.Sprintf("%.1f", float64(bug.failed)/bug.cpu.Minutes())
	}
	if seeds := bug.seeds[:min(len(bug.seeds), b.shrinks)]; len(seeds) > 0 {
		if faults, cpu, err = b.shrink(ctx, suite, seeds); err != nil {
			return err
		}
	}
	var twin result
	if b.twins {
		if twin, err = b.search(ctx, suite, "fixed"); err != nil {
			return err
		}
	}
	step := bug.step
	if twin.failed > 0 {
		step = fmt.Sprintf("%s (twin, seeds %v)", twin.step, twin.seeds)
	}
	name := programOf(suite)
	fmt.Fprintf(out, row, name, bug, rate, faults, fewest[name], cpu, twin, step)
	switch {
	case twin.failed > 0:
		return errTwin
	case bug.failed == 0:
		return errMissed
	}
	return nil
}

// findSuites returns the suites of the named programs, or of all.
func findSuites(names []string) ([]string, error) {
	all, _ := filepath.Glob("*.lab")
	all = slices.DeleteFunc(all, func(suite string) bool { return strings.Contains(suite, ".seed-") })
	if len(all) == 0 {
		return nil, errors.New("there are no suites here; run this in examples/bugs")
	}
	return driver.Choose("program", all, programOf, names)
}

func programOf(suite string) string { return strings.TrimSuffix(suite, ".lab") }
