package explore

import (
	"context"
	"testing"

	"github.com/google/go-cmp/cmp"

	"peerlab.example/peerlab/internal/record"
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
			{Line: 6, Kind: record.SometimesStep, Text: "sometimes c", Status: record.Skipped, Err: "not [netns] here"},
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
		if got := (&Findings{Runs: 100, Empty: empty}).Starved(); got != want {
			t.Errorf("%d of 100 runs with nothing to judge: got %t, want %t", empty, got, want)
		}
	}
}
