package chaos

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"
)

// rapidSeeds returns the generators of those of 200 seeds that are rapid.
func rapidSeeds(s Settings) map[uint64]*Generator {
	found := map[uint64]*Generator{}
	for seed := range uint64(200) {
		if g := New(rand.New(rand.NewPCG(seed, 0)), s); g.isRapid() {
			found[seed] = g
		}
	}
	return found
}

func TestHalfOfTheSeedsMostlyIsolateOnePeerBriefly(t *testing.T) {
	t.Parallel()
	s := Settings{Kinds: Usual, Peers: names(5), Length: 20 * time.Second}
	seeds := rapidSeeds(s)
	if len(seeds) < 85 || len(seeds) > 125 {
		t.Errorf("%d of 200 seeds are rapid, want about half", len(seeds))
	}
	all, isolating := 0, 0
	for seed := range seeds {
		for _, f := range draw(seed, s, "", anyone) {
			down := len(Down(s.Peers, f))
			if down > 0 && f.For > 4*time.Second {
				t.Errorf("seed %d has %s for %s", seed, f, f.For)
			}
			if all++; down == 1 {
				isolating++
			}
		}
	}
	if 2*isolating < all {
		t.Errorf("%d of %d faults take down one peer, want most", isolating, all)
	}
}

func TestRapidSeedsFollowOnlyOwnEvents(t *testing.T) {
	t.Parallel()
	followed := map[bool]int{}
	for _, g := range rapidSeeds(Settings{Kinds: Usual, Peers: names(3), Length: time.Minute}) {
		for _, own := range []bool{false, true} {
			if _, ok := g.Follows(0, Event{Peer: "p0", Own: own}); ok {
				followed[own]++
			}
		}
	}
	if followed[false] > 0 || followed[true] < 50 {
		t.Errorf("faults followed %d own events and %d others, want many and none", followed[true], followed[false])
	}
}

func TestDelaysKeepToTargets(t *testing.T) {
	t.Parallel()
	s := Settings{Kinds: Usual, Peers: names(3), Length: 20 * time.Second}
	for seed := range rapidSeeds(s) {
		for _, f := range draw(seed, s, "", func(_ Kind, peer string) bool { return peer == "p0" }) {
			if f.Kind == Latency && (f.Rule.Groups == nil || f.Rule.Crosses("p1", "p2")) {
				t.Fatalf("seed %d has %s, but may only hit p0", seed, f)
			}
		}
	}
}

func TestInterruptNeedsNoNaming(t *testing.T) {
	t.Parallel()
	instant := func(string, Phase) time.Duration { return 0 }
	usual := Settings{Kinds: Usual, Peers: names(3), Length: 20 * time.Second, Writes: true, Took: instant}
	crashed := 0
	for seed := range uint64(100) {
		all := draw(seed, usual, "", anyone)
		if slices.ContainsFunc(all, func(f Fault) bool { return f.Into == Starting && f.Writing }) {
			crashed++
		}
	}
	if crashed < 15 {
		t.Errorf("%d of 100 seeds crash a start that takes no time, want at least 15", crashed)
	}
}

func TestWitnessRestartsOnlyIfChaosKills(t *testing.T) {
	t.Parallel()
	restarts := func(kinds ...Kind) (n int) {
		free, allowed := map[Kind][]string{Partition: names(3), Kill: names(3)}, func(...Fault) bool { return true }
		for _, g := range rapidSeeds(Settings{Kinds: kinds, Peers: names(3), Length: time.Minute}) {
			g.Draw(0, "p0", free, allowed)
			if g.Pause(0) > 0 {
				continue
			}
			if f := g.Draw(0, "", free, allowed)[0]; f.Kind == Kill && !slices.Contains(f.Peers, "p0") {
				n++
			}
		}
		return n
	}
	if with, without := restarts(Partition, Kill), restarts(Partition); with < 15 || without > 0 {
		t.Errorf("%d seeds restart another peer at once, and %d without the kind kill; want many and none", with, without)
	}
}
