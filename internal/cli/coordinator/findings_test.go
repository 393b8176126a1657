package coordinator

import (
	"strings"
	"testing"

	"peerlab.example/peerlab/internal/experiment/explore"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

func TestCautions(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		fault            string
		confirmed, tried int
		power, luck      bool
	}{
		{fault: "kill bob", power: true},
		{fault: "kill bob process"},
		{fault: "freeze bob"},
		{fault: "kill bob", confirmed: 5, tried: 5, luck: true},
		{fault: "kill bob", confirmed: 1, tried: 5, luck: true},
	} {
		f := exploreFlags{explore: explore.Config{Real: c.tried > 0}}
		shrunk := &explore.Shrunk{Faults: []record.TimedFault{{What: c.fault}}, Confirmed: c.confirmed, Tried: c.tried}
		got := strings.Join(f.cautions(shrunk), "\n")
		if strings.Contains(got, "cut the power") != c.power || strings.Contains(got, "can pass with the bug") != c.luck {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

// If only named invariants had nothing to judge, longer chaos would not help.
func TestNoAdviceAboutChaosForNamedInvariants(t *testing.T) {
	t.Parallel()
	f := exploreFlags{explore: explore.Config{Suite: &suite.Suite{Chaos: []*suite.Step{{}}}}}
	if got := f.starvedAdvice(&explore.Findings{Runs: 4, Empty: 3}); strings.Contains(got, "chaos") {
		t.Errorf("got the advice %q, want none about chaos", got)
	}
}
