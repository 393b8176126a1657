package explore

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/chat"
	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/peer/workbench"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

const small = `peers alice bob carol
invariant no-duplicates
all init
  [sim] lab chaos kill for 20s &   # a comment
alice msg hello
`

func commands(t testing.TB) *command.Table {
	t.Helper()
	table, err := workbench.Table([]func() app.App{func() app.App { return chat.New() }})
	if err != nil {
		t.Fatal(err)
	}
	return table
}

// read parses a suite for the simulator.
func read(t testing.TB, name, src string) *suite.Suite {
	t.Helper()
	sim := suite.Runner{Name: "sim", Can: []suite.Ability{suite.CanKill, suite.CanRestart}}
	s, err := suite.Parse(name, []byte(src), suite.Options{Table: commands(t), Runners: []suite.Runner{sim}, Runner: "sim"})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func config(t testing.TB, run func(ctx context.Context, seed uint64) (*record.Run, error)) Config {
	t.Helper()
	return Config{
		Spec:  sim.Spec{Sources: [][]byte{[]byte(small)}},
		Suite: read(t, "small.lab", small), First: 1, Last: 6, Jobs: 1, Shrink: time.Hour,
		Run:    func(ctx context.Context, spec *sim.Spec) (*record.Run, error) { return run(ctx, spec.Seed) },
		Status: func(string) {}, Found: func(*Group) {}, Searched: func(*Findings) {},
		Head: func(seed uint64, _ int) []string { return []string{fmt.Sprint("seed ", seed)} },
	}
}

func passed() *record.Run { return &record.Run{Over: true} }

// TestBroken checks that a simulation that panics or hangs counts as a failure, and that the search
// continues.
func TestBroken(t *testing.T) {
	t.Parallel()
	found, err := Run(t.Context(), config(t, func(_ context.Context, seed uint64) (*record.Run, error) {
		if seed%2 == 0 {
			return nil, &sim.AbortError{Seed: seed, Why: fmt.Sprint("panic: no entry ", seed), Stacks: "goroutine 1"}
		}
		return passed(), nil
	}))
	if err != nil || found.Runs != 6 || len(found.Groups) != 1 {
		t.Fatalf("got error %v and findings %+v, want 6 runs and 1 group", err, found)
	}
	if g := found.Groups[0]; g.What != "panic: no entry 2 (panic-no-entry)" || !slices.Equal(g.Seeds, []uint64{2, 4, 6}) {
		t.Errorf("got group %+v, want the panic with seeds 2, 4 and 6", g)
	}
}

// TestResults checks how the results of invariants decide an exploration. Each letter is the result of
// one invariant: held, broken, undecided, empty, or empty and skipped.
func TestResults(t *testing.T) {
	t.Parallel()
	results := map[rune]record.Result{'h': record.CheckPassed, 'b': record.CheckViolated, 'u': record.Undecided, 'e': record.Inconclusive, 's': record.Inconclusive}
	for seeds, want := range map[string]string{ // runs, failed, empty, undecided, ok
		"h h":       "2 0 0 0 true",
		"e e":       "2 0 2 0 false",
		"e h e":     "3 0 2 0 true",
		"s hs":      "2 0 2 0 true",
		"h u":       "2 0 0 1 false",
		"eu h":      "2 0 0 1 false",
		"u e eub h": "3 1 1 1 false",
	} {
		runs := strings.Fields(seeds)
		cfg := config(t, func(_ context.Context, seed uint64) (*record.Run, error) {
			run := passed()
			for _, r := range runs[seed-1] {
				run.Invariants = append(run.Invariants, record.Invariant{CheckResult: record.CheckResult{Result: results[r]}, OK: r == 'h' || r == 's'})
			}
			return run, nil
		})
		cfg.Last, cfg.UntilFailure = uint64(len(runs)), true
		f, err := Run(t.Context(), cfg)
		if got := fmt.Sprint(f.Runs, f.Failed, f.Inconclusive, f.Undecided, f.OK()); err != nil || got != want {
			t.Errorf("%s: got %s and the error %v, want %s", seeds, got, err, want)
		}
	}
}

// TestGroups checks that runs form a group for each file, line and result.
func TestGroups(t *testing.T) {
	t.Parallel()
	found, err := Run(t.Context(), config(t, func(_ context.Context, seed uint64) (*record.Run, error) {
		i := record.Invariant{Name: "linearizable", Place: record.Place{Line: 2}, CheckResult: record.CheckResult{Result: record.Undecided, Err: "gave up"}}
		if seed > 3 {
			i.Result, i.Violations = record.CheckViolated, []record.Violation{{Message: "a stale read"}}
		}
		if seed == 6 {
			i.File = "rules.lab"
		}
		return &record.Run{Over: true, Invariants: []record.Invariant{i}}, nil
	}))
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, g := range slices.Concat(found.Groups, found.WithoutVerdict) {
		got = append(got, fmt.Sprint(g.Seeds, " ", g.What, ": ", g.Why))
	}
	want := []string{
		"[4 5] small.lab:2: invariant linearizable: a stale read",
		"[6] rules.lab:2: invariant linearizable: a stale read",
		"[1 2 3] small.lab:2: invariant linearizable has no verdict: gave up",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got the groups %q, want %q", got, want)
	}
}

// TestCutShort checks that an interrupted run does not count as a failure.
func TestCutShort(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithCancelCause(t.Context())
	enough := errors.New("enough")
	found, err := Run(ctx, config(t, func(ctx context.Context, seed uint64) (*record.Run, error) {
		if seed < 3 {
			return passed(), nil
		}
		cancel(enough)
		o := passed()
		o.Interrupted = true
		o.Steps = []record.Step{{Text: "lab sleep 1h", Line: 3, Status: record.Failed, CheckResult: record.CheckResult{Err: "interrupted"}}}
		return o, context.Cause(ctx)
	}))
	if !errors.Is(err, enough) || found.Runs != 2 || found.Failed != 0 {
		t.Errorf("got error %v and findings %+v, want the cause of the interruption and 2 passed runs", err, found)
	}
}

// TestFor lets each run take a minute. Runs that have begun still count, and the search is complete.
func TestFor(t *testing.T) {
	t.Parallel()
	cfg := config(t, func(ctx context.Context, seed uint64) (*record.Run, error) {
		<-time.After(time.Minute)
		run := passed()
		run.Steps = []record.Step{{Line: 3, Kind: record.SometimesStep, Text: "sometimes a", Status: record.Passed}}
		if seed == 106 {
			run.Problems = []record.Problem{{Text: "alice died"}}
		}
		return run, ctx.Err()
	})
	cfg.First, cfg.Last, cfg.Jobs = 101, 1000, 2
	for limit, want := range map[time.Duration]string{ // runs, last seed, failed, never true, complete
		150 * time.Second: "6 106 1 1 true",
		time.Second:       "2 102 0 1 true",
		24 * time.Hour:    "900 1000 1 1 true",
	} {
		synctest.Test(t, func(t *testing.T) {
			cfg.For = limit
			f, err := Run(t.Context(), cfg)
			if got := fmt.Sprint(f.Runs, f.Last, f.Failed, f.Never(), f.Complete); err != nil || got != want {
				t.Errorf("for %s: got %s and the error %v, want %s", limit, got, err, want)
			}
		})
	}
}

// TestErrorIsNoPass checks that a clean record does not hide the error of its run.
func TestErrorIsNoPass(t *testing.T) {
	t.Parallel()
	lost := errors.New("the worker has ended")
	found, err := Run(t.Context(), config(t, func(context.Context, uint64) (*record.Run, error) { return passed(), lost }))
	if !errors.Is(err, lost) || found.Runs != 0 || found.Complete {
		t.Errorf("got error %v and findings %+v, want the error and no run", err, found)
	}
}

// TestErrorIsNotInconclusive checks that an inconclusive check does not hide the error of its run.
func TestErrorIsNotInconclusive(t *testing.T) {
	t.Parallel()
	lost := errors.New("the worker has ended")
	found, err := Run(t.Context(), config(t, func(_ context.Context, seed uint64) (*record.Run, error) {
		run := passed()
		if seed != 2 {
			return run, nil
		}
		run.Steps = []record.Step{{Line: 5, Text: "check", Status: record.Failed, CheckResult: record.CheckResult{Result: record.Inconclusive}}}
		return run, lost
	}))
	if !errors.Is(err, lost) {
		t.Errorf("got error %v and findings %+v, want the error", err, found)
	}
}
