package chaos

import (
	"slices"
	"testing"
	"time"
)

// TestKillsFollowStalls checks that a stalled peer is killed during its stall, right after it, or not at all.
func TestKillsFollowStalls(t *testing.T) {
	t.Parallel()
	var stalls, during, after int
	for seed := range uint64(100) {
		all := draw(seed, Settings{Kinds: Usual, Peers: names(3), Length: 30 * time.Second}, "", anyone)
		for i, next := range all[1:] {
			f := all[i]
			if f.Kind != Stall {
				continue
			}
			if stalls++; f.For > time.Second {
				t.Errorf("%s lasts %s", f, f.For)
			}
			switch late := next.At - f.At - f.For; {
			case next.Kind != Kill || !slices.Contains(next.Peers, f.Peers[0]):
			case late < 0:
				during++
			case late < 100*time.Millisecond:
				after++
			}
		}
	}
	if min(during, after) < stalls/4 || during+after == stalls {
		t.Errorf("of %d stalls, %d have a kill during them, and %d after them", stalls, during, after)
	}
}
