package chaos

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/network"
)

// killsBothSides reports whether a split of at least some length has kills on both of its sides in its second half.
func killsBothSides(all []Fault, least time.Duration) bool {
	return slices.ContainsFunc(all, func(split Fault) bool {
		if split.Kind != Partition || split.For < least || split.Rule.OneWay || split.Rule.Groups[1][0] != network.Others {
			return false
		}
		var killed []string
		for _, f := range all {
			if f.Kind == Kill && f.At >= split.At+split.For/2 && f.At <= split.At+split.For {
				killed = append(killed, f.Peers...)
			}
		}
		side := split.Rule.Groups[0]
		return len(phrase.Only(killed, side)) > 0 && len(phrase.Without(killed, side)) > 0
	})
}

func TestOutage(t *testing.T) {
	t.Parallel()
	for seed := range uint64(50) {
		all := draw(seed, Settings{Kinds: []Kind{Outage}, Peers: names(2 + int(seed%5)), Length: time.Minute}, "", anyone)
		if !killsBothSides(all, 15*time.Second) {
			t.Errorf("seed %d has only %v", seed, all)
		}
		for _, f := range all {
			if f.For > 30*time.Second || f.At+f.For > time.Minute {
				t.Errorf("seed %d has %s at %s for %s", seed, f, f.At, f.For)
			}
		}
	}
}

// TestOutagesKeepToEvery checks that a line gets its number of faults, unless it names outages.
func TestOutagesKeepToEvery(t *testing.T) {
	t.Parallel()
	s := Settings{Kinds: []Kind{Kill, Partition}, Peers: names(3), Length: time.Minute, Every: time.Second}
	for seed := range uint64(20) {
		if n := len(draw(seed, s, "", anyone)); n < 45 {
			t.Errorf("seed %d has %d faults, want about 60", seed, n)
		}
	}
	s.Kinds = []Kind{Outage}
	if all := draw(1, s, "", anyone); !killsBothSides(all, 15*time.Second) {
		t.Errorf("got %v, want an outage", all)
	}
}

// TestRefusedOutage checks that chaos does not wait for the kills of an outage that a limit has prevented.
func TestRefusedOutage(t *testing.T) {
	t.Parallel()
	g := New(rand.New(rand.NewPCG(1, 0)), Settings{Kinds: []Kind{Outage}, Peers: names(3), Length: time.Minute, Every: time.Second})
	at := g.Pause(0)
	faults := g.Draw(at, "", map[Kind][]string{Partition: names(3)}, func(...Fault) bool { return false })
	if pause := g.Pause(at); len(faults) > 0 || pause > 2*time.Second {
		t.Errorf("got %v and a pause of %s, want no fault and at most 2s", faults, pause)
	}
}

// TestAnHour checks that plain chaos of an hour has seeds with a few long faults, and seeds with many short ones.
func TestAnHour(t *testing.T) {
	t.Parallel()
	var few, many, outages int
	for seed := range uint64(100) {
		all := draw(seed, Settings{Kinds: Usual, Peers: names(4), Length: time.Hour}, "", anyone)
		if len(all) > 30 {
			many++
			continue
		}
		if few++; killsBothSides(all, 15*time.Minute) {
			outages++
		}
	}
	if few < 30 || many < 20 || outages < 15 {
		t.Errorf("of 100 seeds, %d have many faults, and %d have few, among which %d have an outage", many, few, outages)
	}
}

// TestComposedKindsKeepToTheirParts checks that a line that names only kills gets neither stops nor partitions.
func TestComposedKindsKeepToTheirParts(t *testing.T) {
	t.Parallel()
	interrupted := 0
	for seed := range uint64(50) {
		for _, f := range draw(seed, Settings{Kinds: []Kind{Kill}, Peers: names(3), Length: time.Minute}, "", anyone) {
			if f.Kind != Kill || f.Into == Stopping {
				t.Fatalf("seed %d has drawn %s", seed, f)
			}
			if f.Into == Starting {
				interrupted++
			}
		}
	}
	if interrupted == 0 {
		t.Error("no kill has interrupted a start")
	}
}
