package simulation

import (
	"cmp"
	"fmt"
	"slices"
	"testing"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// TestBlockRepeatsChaos checks that all events are the same to the nanosecond, if a block replaces chaos.
func TestBlockRepeatsChaos(t *testing.T) {
	t.Parallel()
	const text = "peers alice bob carol\nall init\n%s\nrepeat 8\nalice note write x --sync\nlab sleep 500ms\nend\n"
	simulate := func(faults string) *record.Run {
		spec := specOf(1, fmt.Sprintf(text, faults))
		spec.Runners[0].Can = append(spec.Runners[0].Can, suite.CanFreeze)
		r, err := run(t, spec)
		if err != nil || !r.OK() {
			t.Fatalf("%s: error %v, failures %+v", faults, err, r.Failures())
		}
		return r
	}
	for _, options := range []string{"", "kill,freeze when event command"} {
		chaos, block := simulate("lab chaos "+options+" for 4s &"), "faults for 4s &\n"
		for _, f := range chaos.TimedFaults {
			block += f.String() + "\n"
		}
		if d := sim.Diff(eventsOf(chaos), eventsOf(simulate(block+"end"))); d != "" {
			t.Errorf("lab chaos %s: %s", options, d)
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
