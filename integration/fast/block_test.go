package fast

import (
	"cmp"
	"fmt"
	"slices"
	"testing"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/report"
	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

// blockRepeatsChaos checks that all events are the same to the nanosecond, if a block replaces chaos.
func blockRepeatsChaos(t *testing.T, probe string) {
	for seed := 1; seed <= 5; seed++ {
		simulate := func(faults string) *record.Run {
			dir, suite := t.TempDir(), testfile.Temp(t, "x.lab", "peers alice bob carol\nall init\n"+faults+"\nlab sleep 1s\n")
			run(t, dir, probe, "coordinator", "run", "--runner=sim", "--fast", fmt.Sprint("--seed=", seed), "--report", dir, suite)
			r, err := report.Read(dir)
			if err != nil || len(r.Events) < 100 || len(r.TimedFaults) == 0 {
				t.Fatalf("seed %d: got error %v, want a run with events and faults", seed, err)
			}
			return r
		}
		chaos, block := simulate("lab chaos for 8s"), "faults for 8s\n"
		for _, f := range chaos.TimedFaults {
			block += f.String() + "\n"
		}
		if d := sim.Diff(eventsOf(chaos), eventsOf(simulate(block+"end"))); d != "" {
			t.Errorf("seed %d: %s\n%s", seed, d, block)
		}
	}
}

// eventsOf returns a run with nothing but events. It sorts those of one moment, whose order may differ.
func eventsOf(r *record.Run) *record.Run {
	return &record.Run{Events: slices.SortedStableFunc(slices.Values(r.Events), func(a, b record.Event) int {
		return cmp.Or(cmp.Compare(a.At, b.At), cmp.Compare(a.GetNode(), b.GetNode()),
			cmp.Compare(a.GetFault().GetRule(), b.GetFault().GetRule()))
	})}
}
