package explore

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/chat"
	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/testcoord/record"
	"peerlab.example/peerlab/internal/testcoord/suite"
	"peerlab.example/peerlab/internal/workbench"
)

const small = `peers alice bob carol
invariant no-duplicates
all init
  [sim] lab chaos kill for 20s &   # a comment
alice msg hello
`

// read parses a suite for the simulator.
func read(t *testing.T, name, src string) *suite.Suite {
	t.Helper()
	table, err := workbench.Table([]func() app.App{func() app.App { return chat.New() }})
	if err != nil {
		t.Fatal(err)
	}
	sim := suite.Runner{Name: "sim", Can: []suite.Ability{suite.CanKill, suite.CanRestart}}
	s, err := suite.Parse(name, []byte(src), suite.Options{Table: table, Runners: []suite.Runner{sim}, Runner: "sim"})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func config(t *testing.T, run func(ctx context.Context, seed uint64) (*record.Run, error)) Config {
	t.Helper()
	return Config{
		Spec:  sim.Spec{Sources: [][]byte{[]byte(small)}},
		Suite: read(t, "small.lab", small), First: 1, Last: 6, Jobs: 1,
		Run:    func(ctx context.Context, spec *sim.Spec) (*record.Run, error) { return run(ctx, spec.Seed) },
		Status: func(string) {}, Found: func(*Group) {},
		Head: func(seed uint64) []string { return []string{fmt.Sprint("seed ", seed)} },
	}
}

func passed() *record.Run { return &record.Run{Over: true} }

// TestBroken checks that a simulation that panics or hangs counts as a failure, and that the search
// continues.
func TestBroken(t *testing.T) {
	t.Parallel()
	found, err := Run(t.Context(), config(t, func(_ context.Context, seed uint64) (*record.Run, error) {
		if seed%2 == 0 {
			return nil, &sim.BrokenError{Seed: seed, Why: "panic: no", Stacks: "goroutine 1"}
		}
		return passed(), nil
	}))
	if err != nil || found.Runs != 6 || len(found.Groups) != 1 {
		t.Fatalf("got error %v and findings %+v, want 6 runs and 1 group", err, found)
	}
	if g := found.Groups[0]; g.What != "panic: no" || !slices.Equal(g.Seeds, []uint64{2, 4, 6}) {
		t.Errorf("got group %+v, want the panic with seeds 2, 4 and 6", g)
	}
}

// TestNoVerdict checks that runs in which an invariant could not be checked are a group of their own.
func TestNoVerdict(t *testing.T) {
	t.Parallel()
	found, err := Run(t.Context(), config(t, func(_ context.Context, seed uint64) (*record.Run, error) {
		i := record.Invariant{Name: "linearizable", Place: record.Place{Line: 2}, Err: "there is nothing to check"}
		if seed == 6 {
			i.Err, i.Violations = "", []record.Violation{{Message: "a stale read"}}
		}
		return &record.Run{Over: true, Invariants: []record.Invariant{i}}, nil
	}))
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, g := range found.Groups {
		got = append(got, fmt.Sprint(g.Seeds, " ", g.What, ": ", g.Why))
	}
	want := []string{
		"[1 2 3 4 5] small.lab:2: invariant linearizable has no verdict: there is nothing to check",
		"[6] small.lab:2: invariant linearizable: a stale read",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got the groups %q, want %q", got, want)
	}
}

// TestEmpty checks that runs with nothing to judge are neither failures nor passes.
func TestEmpty(t *testing.T) {
	t.Parallel()
	cfg := config(t, func(_ context.Context, seed uint64) (*record.Run, error) {
		run := passed()
		if seed != 3 {
			run.Invariants = []record.Invariant{{Name: "at-most", Place: record.Place{Line: 2}, Err: "nothing to judge", Empty: true}}
		}
		if seed == 5 {
			run.Problems = []record.Problem{{Text: "bob died", At: 1}}
		}
		return run, nil
	})
	cfg.UntilFailure = true
	for last, want := range map[uint64]string{2: "2 0 2 false", 4: "4 0 3 true", 6: "5 1 3 false"} {
		cfg.Last = last
		f, err := Run(t.Context(), cfg)
		if got := fmt.Sprint(f.Runs, f.Failed, f.Empty, f.OK()); err != nil || got != want {
			t.Errorf("%d seeds: got error %v; runs, failed, empty, ok are %s, want %s", last, err, got, want)
		}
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
		o.Steps = []record.Step{{Text: "lab sleep 1h", Line: 3, Status: record.Failed, Err: "interrupted"}}
		return o, context.Cause(ctx)
	}))
	if !errors.Is(err, enough) || found.Runs != 2 || found.Failed != 0 {
		t.Errorf("got error %v and findings %+v, want the cause of the interruption and 2 passed runs", err, found)
	}
}
