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

func TestRunsShareNoStart(t *testing.T) {
	t.Parallel()
	g := &Grid{Seed: 2, Runs: 10, Points: []Point{{Spec: sim.Spec{SharesStarts: true}}}}
	var ran *sim.Spec
	run := g.Runner([]explore.Runner{func(_ context.Context, spec *sim.Spec) (*record.Run, error) {
		ran = spec
		return &record.Run{}, nil
	}})
	starts := map[uint64]bool{}
	for number := uint64(1); number <= g.Size(); number++ {
		if _, err := run(t.Context(), &sim.Spec{Seed: number}); err != nil {
			t.Fatal(err)
		}
		starts[ran.Beginning(nil).Seed] = true
		if name := g.Name(number); !strings.HasSuffix(name, fmt.Sprint("seed ", ran.Seed)) {
			t.Errorf("the run with seed %d has the name %q", ran.Seed, name)
		}
	}
	if len(starts) != g.Runs {
		t.Errorf("got the starts %v, want one for each of %d runs", starts, g.Runs)
	}
}
