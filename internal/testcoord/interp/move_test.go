package interp

import (
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/record"
)

// runMoves runs some lines with three peers. It returns the moves, such as "alice to bob0, which bob had".
func runMoves(t *testing.T, seed uint64, lines string) (r *result, moves []string) {
	t.Helper()
	_, r, err := runSuite(t, "peers alice bob carol\n"+lines, testOptions{RunOptions: RunOptions{Seed: seed}}, nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range r.Until(r.Duration).Episodes() {
		if e.Kind == event.Move {
			for range e.At {
				moves = append(moves, strings.TrimPrefix(e.Text, "move "))
			}
		}
	}
	return r, moves
}

func TestMoves(t *testing.T) {
	t.Parallel()
	for lines, want := range map[string][]string{
		"lab move alice,bob\nlab move alice\nall noop": {"alice to alice1", "bob to bob1", "alice to alice2"},
		"lab move bob\nlab move alice to bob":          {"bob to bob1", "alice to bob0, which bob had"},
		"lab move alice\nlab move alice to alice":      {"alice to alice1", "alice to alice0, which alice had"},
		"lab kill bob\nlab move alice to bob\nlab move bob to alice": {
			"bob to bob1", "alice to bob0, which bob had", "bob to alice0, which alice had",
		},
		"faults for 9s\nlab move alice at 1s for 1s\nlab kill bob silent and move to alice as new at 3s for 1s\nend": {
			"alice to alice1", "bob to alice0, which alice had",
		},
		"faults for 9s\nlab kill bob at 1s for 5s\nlab move alice to bob at 2s for 1s\nend\nbob noop": {
			"bob to bob1", "alice to bob0, which bob had",
		},
	} {
		r, got := runMoves(t, 1, lines)
		if d := cmp.Diff(slices.Sorted(slices.Values(want)), slices.Sorted(slices.Values(got))); d != "" || !r.OK() {
			t.Errorf("%q has the failures %v, and the moves (-want +got):\n%s", lines, r.Failures(), d)
		}
	}
}

// TestMoveToAnAddressInUse checks that a line fails, whereas a block warns and takes a fresh address.
func TestMoveToAnAddressInUse(t *testing.T) {
	t.Parallel()
	r, moves := runMoves(t, 1, "lab move alice to bob")
	if got := r.Failures(); len(got) != 1 || !strings.Contains(got[0].Err, "bob has not released an address") || moves != nil {
		t.Errorf("got the failures %v and the moves %q", got, moves)
	}
	r, moves = runMoves(t, 1, "faults for 3s\nlab move alice to bob at 1s for 1s\nend")
	if warnings := r.Steps[0].Warnings; !r.OK() || len(warnings) != 1 || !slices.Equal(moves, []string{"alice to alice1"}) {
		t.Errorf("got the failures %v, the warnings %v and the moves %q", r.Failures(), warnings, moves)
	}
}

func TestAddressesRepeat(t *testing.T) {
	t.Parallel()
	r, moves := runMoves(t, 1, "lab move alice\nlab move bob to alice\nrepeat 59\nlab move alice\nlab sleep 1s\nend")
	if last := moves[len(moves)-1]; !r.OK() || last != "alice to alice1" {
		t.Errorf("got the failures %v and the last move %q, want the first address that bob has not taken", r.Failures(), last)
	}
}

// TestChaosMoves checks that chaos moves peers only if its line says so, and that a block repeats it.
func TestChaosMoves(t *testing.T) {
	t.Parallel()
	if _, moves := runMoves(t, 1, "lab chaos every 1s for 2m"); moves != nil {
		t.Errorf("plain chaos has the moves %q", moves)
	}
	both, moves := runMoves(t, 1, "lab chaos usual,move every 1s for 2m")
	if !strings.Contains(strings.Join(timedFaults(both), "\n"), "lab partition ") || moves == nil {
		t.Errorf("the usual kinds and moves give %q", timedFaults(both))
	}
	drawn, _ := runMoves(t, 1, "lab chaos move every 1s longest 1s for 5m")
	block := strings.Join(timedFaults(drawn), "\n")
	for _, want := range []string{"lab move ", " and move at ", " and move to "} {
		if !strings.Contains(block, want) {
			t.Errorf("the faults lack %q:\n%s", want, block)
		}
	}
	again, _ := runMoves(t, 2, "faults for 5m\n"+block+"\nend")
	got, want := slices.Sorted(slices.Values(timedFaults(again))), slices.Sorted(slices.Values(timedFaults(drawn)))
	if d := cmp.Diff(want, got); d != "" || !drawn.OK() || !again.OK() {
		t.Errorf("got the failures %v and %v, and the faults (-want +got):\n%s", drawn.Failures(), again.Failures(), d)
	}
}

func TestMovesObeyLimits(t *testing.T) {
	t.Parallel()
	r, moves := runMoves(t, 1, "lab chaos move at alice,bob at most 1 down for 2m")
	for _, f := range r.TimedFaults {
		overlaps := func(o record.TimedFault) bool { return !o.Equal(f) && o.At <= f.At && f.At < o.At+o.For }
		if slices.ContainsFunc(r.TimedFaults, overlaps) || strings.Contains(f.What, "carol") {
			t.Errorf("%s breaks a limit", f)
		}
	}
	if !r.OK() || moves == nil {
		t.Errorf("got the failures %v and the moves %q", r.Failures(), moves)
	}
}
