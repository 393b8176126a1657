package study

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"peerlab.example/peerlab/internal/experiment/explore"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/sim"
)

func TestSeedsStepByOne(t *testing.T) {
	t.Parallel()
	g := &Grid{Seed: 2, Runs: 10, Points: []Point{{Spec: sim.Spec{SharesStarts: true}}}}
	var ran *sim.Spec
	run := g.Runner([]explore.Runner{func(_ context.Context, spec *sim.Spec) (*record.Run, error) {
		ran = spec
		return &record.Run{}, nil
	}})
	var runs []explore.Summary
	for number := uint64(1); number <= g.Size(); number++ {
		if _, err := run(t.Context(), &sim.Spec{Seed: number}); err != nil {
			t.Fatal(err)
		}
		runs = append(runs, explore.Summary{Seed: number})
		if want := g.Seed + number - 1; ran.Seed != want {
			t.Errorf("run %d has seed %d, want %d", number, ran.Seed, want)
		}
		if name := g.Name(number); !strings.HasSuffix(name, fmt.Sprint("seed ", ran.Seed)) {
			t.Errorf("the run with seed %d has the name %q", ran.Seed, name)
		}
	}
	if got := g.Starts(runs); got != 3 {
		t.Errorf("got %d starts for the seeds 2 to 11, want 3", got)
	}
}
