package coordinator

import (
	"regexp"
	"strings"
	"testing"

	"peerlab.example/peerlab/internal/chaos"
	"peerlab.example/peerlab/internal/experiment/explore"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

func TestCautions(t *testing.T) {
	t.Parallel()
	var f exploreCommand
	if got := f.flakinessNotes(&explore.Shrunk{}); got != nil {
		t.Errorf("after simulations: got %q, want nothing", got)
	}
	got := strings.Join(f.flakinessNotes(&explore.Shrunk{Confirmed: 1, Tried: 5}), "\n")
	if !strings.Contains(got, "reproduced in 1 of 5 runs") || !strings.Contains(got, "can miss the bug") {
		t.Errorf("after real runs: got %q", got)
	}
}

// If only named invariants were inconclusive, longer chaos would not help.
func TestNoAdviceAboutChaosForNamedInvariants(t *testing.T) {
	t.Parallel()
	var f exploreCommand
	f.explore.Suite = &suite.Suite{Chaos: []*suite.Step{{}}}
	if got := f.inconclusiveAdvice(&explore.Findings{Runs: 4, Inconclusive: 3}); strings.Contains(got, "chaos") {
		t.Errorf("got the advice %q, want none about chaos", got)
	}
}

func TestInconclusiveSearchSaysHowToRepeatIt(t *testing.T) {
	t.Parallel()
	var f exploreCommand
	f.explore.Suite, f.explore.Real = &suite.Suite{File: "a.lab"}, true
	failure := newSearchFailure(&explore.Group{Result: record.Inconclusive, Seeds: []uint64{7}})
	if lines, err := f.nextSteps(failure); err != nil || !strings.Contains(strings.Join(lines, "\n"), "--seed 7") {
		t.Errorf("got error %v and the advice %q, want a command with --seed 7", err, lines)
	}
}

func TestCommandsRepeatTheRunOfTheEvidence(t *testing.T) {
	t.Parallel()
	var f exploreCommand
	f.explore.Suite, f.explore.Real, f.out = &suite.Suite{File: "a.lab"}, true, t.TempDir()
	for want, shrunk := range map[string]*explore.Shrunk{
		`--seed 7 .* a\.lab`:          {Seed: 9, Origin: 9, Unfinished: true},
		`--seed 9 .*a\.seed-9\.lab`:   {Seed: 9, Origin: 9, Repeats: true}, // without faults
		`--seed 9 .*a\.seed-9-2\.lab`: {Seed: 9, Origin: 9, Repeats: true, Nth: 1},
	} {
		lines, err := f.nextSteps(newSearchFailure(&explore.Group{Seeds: []uint64{7, 9}, Shrunk: shrunk}))
		if err != nil || !regexp.MustCompile(want).MatchString(lines[len(lines)-1]) {
			t.Errorf("got error %v and the advice %q, want a command with %s", err, lines, want)
		}
	}
}

func TestOnlyOneLineAsksForMoreShrinking(t *testing.T) {
	t.Parallel()
	var f exploreCommand
	for _, unfinished := range []bool{false, true} {
		got := f.causeLines(&explore.Group{ClassesLeft: true, Shrunk: &explore.Shrunk{Unfinished: unfinished}})
		if strings.Count(strings.Join(got, "\n"), "--shrink") != 1 {
			t.Errorf("got %q, want one line with --shrink", got)
		}
	}
}

func TestAdviceOnlyIfTheFailureNeedsAMove(t *testing.T) {
	t.Parallel()
	var f exploreCommand
	f.explore.Suite = &suite.Suite{Chaos: []*suite.Step{{Action: &suite.Chaos{Kinds: chaos.Cloud}}}}
	for _, tt := range []struct{ moves, unfinished, want bool }{{true, false, true}, {false, false, false}, {true, true, false}} {
		fault := record.TimedFault{}.With(chaos.Fault{Kind: chaos.Stop, Peers: []string{"app"}, Moves: tt.moves})
		shrunk := &explore.Shrunk{Faults: []record.TimedFault{fault}, Repeats: true, Unfinished: tt.unfinished}
		if got := strings.Join(f.causeLines(&explore.Group{Shrunk: shrunk}), "\n"); strings.Contains(got, "!move") != tt.want {
			t.Errorf("%+v: got %q", tt, got)
		}
	}
}
