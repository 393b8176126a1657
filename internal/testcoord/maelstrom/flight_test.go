package maelstrom

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/network"
)

func rules(t *testing.T, texts ...string) (all []network.Fault) {
	t.Helper()
	for _, text := range texts {
		r, err := network.ParseFault(text)
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, r)
	}
	return all
}

// writeBig makes a node write a message of 100 kB.
func (l *lab) writeBig(from, to string) {
	l.write(from, to, strings.Repeat("x", 100_000))
}

// arrivals returns the times at which messages reach nodes from now on.
func (l *lab) arrivals() *[]time.Duration {
	var times []time.Duration
	l.Arrived = func(Message, bool) { times = append(times, l.Now().Round(10*time.Millisecond)) }
	return &times
}

func TestNodesShareLinks(t *testing.T) {
	t.Parallel()
	const mbit = 125_000
	for name, link := range map[string]network.Link{"uplink": {Up: mbit}, "downlink": {Down: mbit}} {
		inLab(t, "hub n1 n2 n3 n4 n5 n6 n7 n8", func(t *testing.T, l *lab) {
			l.Links = network.Links{Own: map[string]network.Link{"hub": link}}
			times := l.arrivals()
			for _, other := range l.Nodes[1:] {
				if link.Up > 0 {
					l.writeBig("hub", other)
				} else {
					l.writeBig(other, "hub")
				}
			}
			l.after(time.Minute)
			if len(*times) != 8 || (*times)[7] != 6400*time.Millisecond {
				t.Errorf("%s: got arrivals at %v, want the eighth after 6.4 s", name, *times)
			}
		})
	}
}

// Each message takes 0.8 s, so two have left when the program ends.
func TestEndOfANodeEmptiesItsUplink(t *testing.T) {
	t.Parallel()
	inLab(t, "n0 n1", func(t *testing.T, l *lab) {
		l.Links = network.Links{Own: map[string]network.Link{"n0": {Up: 125_000, Latency: time.Second}}}
		times := l.arrivals()
		for range 8 {
			l.writeBig("n0", "n1")
		}
		l.after(2 * time.Second)
		l.Wire.nodes["n0"].Close()
		l.after(time.Minute)
		if sent := l.TrafficOf("n0").SentPackets; len(*times) != 2 || sent != 2 {
			t.Errorf("%d messages were counted, and they arrived at %v; want two", sent, *times)
		}
	})
}

func TestEndOfANodeSparesWhatHasLeftItsUplink(t *testing.T) {
	t.Parallel()
	inLab(t, "n0 n1", func(t *testing.T, l *lab) {
		l.Links = network.Links{Own: map[string]network.Link{"n0": {Up: 1e9}}}
		l.SetRules(rules(t, "bandwidth 10B/s"))
		times := l.arrivals()
		for range 8 {
			l.write("n0", "n1", "slow")
		}
		l.after(time.Second)
		l.Wire.nodes["n0"].Close()
		l.after(time.Minute)
		if len(*times) != 8 {
			t.Errorf("got arrivals at %v, want eight", *times)
		}
	})
}

// TestLatenciesAddUp also checks that a message keeps its delay when the fault ends.
func TestLatenciesAddUp(t *testing.T) {
	t.Parallel()
	inLab(t, "n0 n1", func(t *testing.T, l *lab) {
		l.Links = network.Links{Own: map[string]network.Link{"n0": {Latency: time.Second}, "n1": {Latency: 2 * time.Second}}}
		l.SetLatency(100*time.Millisecond, "constant")
		l.SetRules(rules(t, "latency 4s"))
		times := l.arrivals()
		l.write("n0", "n1", "far")
		l.write("n0", "lin-tso", "ts") // only the latency of the wire, there and back
		l.SetRules(nil)
		l.after(time.Minute)
		if want := []time.Duration{200 * time.Millisecond, 7100 * time.Millisecond}; !slices.Equal(*times, want) {
			t.Errorf("got arrivals at %v, want %v", *times, want)
		}
	})
}

func TestDistributionsReorder(t *testing.T) {
	t.Parallel()
	inLab(t, "n0 n1", func(t *testing.T, l *lab) {
		l.Links = network.Links{Own: map[string]network.Link{"n0": {Up: 1 << 20}}}
		l.SetLatency(100*time.Millisecond, "exponential")
		for i := range 50 {
			l.write("n0", "n1", fmt.Sprintf("%02d", i))
		}
		l.after(time.Minute)
		if got := l.received("n1"); len(got) != 50 || slices.IsSorted(got) {
			t.Errorf("got %q, want 50 messages out of order", got)
		}
	})
}

// TestLossBehindALink checks that a message is reported if a partition begins while it waits.
func TestLossBehindALink(t *testing.T) {
	t.Parallel()
	inLab(t, "n0 n1", func(t *testing.T, l *lab) {
		l.Links = network.Links{Own: map[string]network.Link{"n0": {Up: 10}}}
		var got []string
		l.Carried = func(_ Message, lost string) { got = append(got, "carried "+lost) }
		l.Dropped = func(_ Message, fault string) { got = append(got, "dropped "+fault) }
		l.write("n0", "n1", "slow")
		l.SetRules(rules(t, "partition n0 | n1 as cut"))
		l.after(time.Minute)
		if want := []string{"carried ", "dropped partition n0 | n1"}; !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}

// after lets time pass, and waits until the wire has done all that was due.
func (l *lab) after(d time.Duration) {
	<-time.After(d)
	l.Stats() // takes the lock
}
