package explore

import (
	"bytes"
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/sim"
)

// TestSometimes checks that lines which were never true are found, but only by a complete search.
func TestSometimes(t *testing.T) {
	t.Parallel()
	cfg := config(t, func(_ context.Context, seed uint64) (*record.Run, error) {
		run := passed()
		run.File = "x.lab"
		run.Steps = []record.Step{
			{Line: 3, Kind: record.SometimesStep, Text: "sometimes a", Status: record.Passed, Round: "1/2", Seen: seed > 2},
			{Line: 3, Kind: record.SometimesStep, Text: "sometimes a", Status: record.Passed, Round: "2/2", Seen: seed > 3},
			{Line: 5, Kind: record.SometimesStep, Text: "sometimes b", Status: record.Passed},
			{Line: 6, Kind: record.SometimesStep, Text: "sometimes c", Status: record.Skipped, CheckResult: record.CheckResult{Err: "not [netns] here"}},
		}
		if seed == 6 {
			run.Problems = []record.Problem{{Text: "alice died"}}
		}
		return run, nil
	})
	found, err := Run(t.Context(), cfg)
	want := []*Sometimes{{record.Place{File: "x.lab", Line: 3}, "sometimes a", 4}, {record.Place{File: "x.lab", Line: 5}, "sometimes b", 0}}
	if d := cmp.Diff(want, found.Sometimes); err != nil || d != "" || found.Never() != 1 {
		t.Errorf("error %v, %d lines never true, want 1 (-want +got):\n%s", err, found.Never(), d)
	}
	cfg.First, cfg.Last, cfg.UntilFailure = 6, 7, true
	if found, err := Run(t.Context(), cfg); err != nil || found.Never() != 0 {
		t.Errorf("error %v, %d lines never true, want none after an early end", err, found.Never())
	}
}

func TestStarved(t *testing.T) {
	t.Parallel()
	for empty, want := range map[int]bool{0: false, 19: false, 20: true, 99: true, 100: false} {
		if got := (&Findings{Runs: 100, Inconclusive: empty}).OftenInconclusive(); got != want {
			t.Errorf("%d of 100 runs inconclusive: got %t, want %t", empty, got, want)
		}
	}
}

// groupsOf explores a seed for each run, and describes the groups.
func groupsOf(t *testing.T, runs ...record.Run) []string {
	t.Helper()
	cfg := config(t, func(_ context.Context, seed uint64) (*record.Run, error) {
		runs[seed-1].Over = true
		return &runs[seed-1], nil
	})
	cfg.Last = uint64(len(runs))
	found, err := Run(t.Context(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	return phrase.Each(found.Groups, func(g *Group) string { return fmt.Sprint(g.Seeds, " ", g.What) })
}

func failedStep(kind record.FailureKind) []record.Step {
	return []record.Step{{Line: 5, Text: "alice msg hello", Status: record.Failed, CheckResult: record.CheckResult{FailureKind: kind}}}
}

// crashed returns a run with the crash of a peer.
func crashed(peer string, at time.Duration, kind record.FailureKind, steps []record.Step) record.Run {
	return record.Run{
		Steps: steps, Lives: []record.Life{{Peer: peer, To: at, End: "died"}},
		Problems: []record.Problem{{Text: peer + " died", At: at, FailureKind: kind}},
	}
}

func TestGroupsByKind(t *testing.T) {
	t.Parallel()
	got := groupsOf(t,
		record.Run{Steps: failedStep("timeout")},
		record.Run{Steps: failedStep("error-eof")},
		crashed("alice", 0, "panic-gap", nil),
		crashed("alice", 0, "panic-nil-map", nil),
		crashed("bob", 0, "panic-gap", nil),
		crashed("carol", time.Millisecond, "panic-gap", failedStep("error-eof")), // its client was faster
		crashed("carol", time.Minute, "panic-gap", failedStep("timeout")),
	)
	want := []string{
		"[3 5 6] alice died (panic-gap)",
		"[1 7] small.lab:5: alice msg hello (timeout)",
		"[2] small.lab:5: alice msg hello (error-eof)",
		"[4] alice died (panic-nil-map)",
	}
	if d := cmp.Diff(want, got); d != "" {
		t.Errorf("groups (-want +got):\n%s", d)
	}
}

// TestShrinkKeepsTheKind has a line that fails with one kill, and in another way with two.
func TestShrinkKeepsTheKind(t *testing.T) {
	t.Parallel()
	cfg := chaotic(t, func(src []byte) bool { return bytes.Contains(src, []byte("kill")) })
	fails := cfg.Run
	cfg.Run = func(ctx context.Context, spec *sim.Spec) (*record.Run, error) {
		run, err := fails(ctx, spec)
		if src := spec.Sources[0]; bytes.Contains(src, []byte("lab chaos")) || bytes.Count(src, []byte("kill")) > 1 {
			run.Steps[0].FailureKind = "no-recovery"
		}
		return run, err
	}
	if g := onlyGroup(t, cfg); g.Kind != "no-recovery" || len(g.Shrunk.Faults) != 2 {
		t.Errorf("got the kind %q with the faults %v, want no-recovery with two", g.Kind, g.Shrunk.Faults)
	}
}

func TestGroupKeepsTheMomentOfAFailure(t *testing.T) {
	t.Parallel()
	step := record.Step{Line: 2, Status: record.Failed, Duration: time.Minute}
	step.Moment = time.Second
	cfg, run := mixed(t), passed()
	cfg.First, cfg.Last, run.Steps = 1, 1, []record.Step{step}
	cfg.Run = func(context.Context, *sim.Spec) (*record.Run, error) { return run, nil }
	found, err := Run(t.Context(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	if got, want := found.Groups[0].FailedAt(1), run.FailureTime(); got != want {
		t.Errorf("got %s, want %s, as after a single run", got, want)
	}
}

func TestFaultCountComparesOnlyDifferentNumbers(t *testing.T) {
	t.Parallel()
	for from, want := range map[int]string{1: "1 fault", 9: "1 fault instead of 9"} {
		s := Shrunk{From: from, Faults: make([]record.TimedFault, 1)}
		if got := s.FaultCount(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestExitedAfterLoss(t *testing.T) {
	t.Parallel()
	loss := record.Explanation{Disk: []string{"db: power loss took 3 bytes from log"}}
	for name, tt := range map[string]struct {
		crash record.Problem
		want  bool
	}{
		"a reason":            {record.Problem{Explanation: loss, Details: []string{"bad format"}}, true},
		"a stack trace":       {record.Problem{Explanation: loss, Details: []string{"panic", "\tmain.go:7"}}, false},
		"output like a label": {record.Problem{Details: []string{"disk    full"}}, false},
	} {
		if got := newGroup(nil, tt.crash.Step(), "").ExitedAfterLoss; got != tt.want {
			t.Errorf("%s: got %t, want %t", name, got, tt.want)
		}
	}
}
