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
	var f exploreFlags
	if got := f.cautions(&explore.Shrunk{}); got != nil {
		t.Errorf("after simulations: got %q, want nothing", got)
	}
	got := strings.Join(f.cautions(&explore.Shrunk{Confirmed: 1, Tried: 5}), "\n")
	if !strings.Contains(got, "reproduced in 1 of 5 runs") || !strings.Contains(got, "can miss the bug") {
		t.Errorf("after real runs: got %q", got)
	}
}

// If only named invariants had nothing to judge, longer chaos would not help.
func TestNoAdviceAboutChaosForNamedInvariants(t *testing.T) {
	t.Parallel()
	var f exploreFlags
	f.explore.Suite = &suite.Suite{Chaos: []*suite.Step{{}}}
	if got := f.starvedAdvice(&explore.Findings{Runs: 4, Empty: 3}); strings.Contains(got, "chaos") {
		t.Errorf("got the advice %q, want none about chaos", got)
	}
}

func TestInconclusiveSearchSaysHowToRepeatIt(t *testing.T) {
	t.Parallel()
	var f exploreFlags
	f.explore.Suite, f.explore.Real = &suite.Suite{File: "a.lab"}, true
	failure := newSearchFailure(&explore.Group{Result: record.Empty, Seeds: []uint64{7}})
	if err := f.addAdvice(failure); err != nil || !strings.Contains(strings.Join(failure.advice, "\n"), "--seed 7") {
		t.Errorf("got error %v and the advice %q, want a command with --seed 7", err, failure.advice)
	}
}
