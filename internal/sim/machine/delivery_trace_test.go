package machine

import (
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"
)

func TestFates(t *testing.T) {
	l := newLab(t, 1)
	seen := map[string]bool{}
	l.Carried = func(_ *World, f Delivery) {
		seen[fmt.Sprintf("%s %s %t %s", peers[f.From.Addr()], f.What, f.Packet, f.Fault)] = true
	}
	fault(t, l.World, "partition carol | alice")
	l.start(alice, "serve")
	l.start(bob, "talk", "10.0.0.1")
	l.start(carol, "ping", "10.0.0.1")
	l.Run(10 * time.Second)
	want := []string{"bob opened false ", "bob refused false ", "carol dropped true partition carol | alice"}
	if got := slices.Sorted(maps.Keys(seen)); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
