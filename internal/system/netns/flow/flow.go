// Package flow says what fault rules mean for the packets from one peer to another, in terms that
// the Linux kernel understands. Packages netns and supervisor/kernel configure the kernel with it.
package flow

import (
	"iter"
	"time"

	"peerlab.example/peerlab/internal/network"
)

// GossipPort is the TCP port of the lane Streams.
const GossipPort = 7946

// QueueLimit is the maximum number of packets in a netem queue. It is enough for one second at 100
// MB/s in packets of 1500 bytes.
const QueueLimit = 66_000

// heldBack is the delay of packets that others overtake, if the flow has no latency.
const heldBack = 10 * time.Millisecond

// Flow describes the faults for packets from one peer to another. The zero value has no faults.
type Flow struct {
	Drop            bool
	Latency, Jitter time.Duration
	// Spared is the share of the packets that have no latency. netem has only one delay, so it is 0 if
	// several latencies add up.
	Spared float64
	// Loss, Duplicate and Reorder are probabilities, from 0 to 1.
	Loss, Duplicate, Reorder float64
	Bandwidth                int64 // bytes per second; 0 means no limit
}

// add adds the effects of a rule.
func (f *Flow) add(r network.Rule) {
	either := func(a, b float64) float64 { return a + b - a*b }
	switch share := r.Percent / 100; r.Kind {
	case network.Partition:
		f.Drop = true
	case network.Latency:
		f.Spared = 0
		if share > 0 && f.Latency == 0 {
			f.Spared = 1 - share
		}
		f.Latency, f.Jitter = f.Latency+r.Delay, f.Jitter+r.Jitter
	case network.Loss:
		f.Loss = either(f.Loss, share)
	case network.Duplicate:
		f.Duplicate = either(f.Duplicate, share)
	case network.Reorder:
		f.Reorder = either(f.Reorder, share)
	case network.Bandwidth:
		if f.Bandwidth == 0 || r.BytesPerSecond < f.Bandwidth {
			f.Bandwidth = r.BytesPerSecond
		}
	}
}

// Delay returns the delay of the flow's netem queue, and the share of the packets that skip the
// delay. That is how netem reorders packets.
func (f Flow) Delay() (delay time.Duration, skip float64) {
	if f.Reorder > 0 && f.Latency == 0 && f.Jitter == 0 {
		return heldBack, 1 - f.Reorder
	}
	return f.Latency, max(f.Reorder, f.Spared)
}

// Lane is a class of packets that a filter matches. The filters of earlier lanes have priority.
type Lane int

// The lanes. A link uses either the lane Everything or the three before it.
const (
	Packets Lane = iota // UDP
	Streams             // TCP from or to GossipPort
	RPC                 // all other TCP
	Everything
	Broadcasts // packets to many receivers, including multicast
)

// Link has the flows from one peer to another, by lane.
type Link [Everything]Flow

// Between returns the effects of rules on packets from one peer to another.
func Between(rules []network.Rule, from, to string) (l Link) {
	for _, r := range rules {
		if from == to || !r.Crosses(from, to) {
			continue
		}
		for lane, ch := range []network.Channel{Packets: network.Packets, Streams: network.Streams, RPC: network.RPC} {
			if r.On(ch) {
				l[lane].add(r)
			}
		}
	}
	return l
}

// Lanes yields the lanes that need filters: only Everything if all flows are equal, and none
// without faults.
func (l Link) Lanes() iter.Seq2[Lane, Flow] {
	return func(yield func(Lane, Flow) bool) {
		switch first := l[0]; {
		case l != Link{first, first, first}:
			for lane, f := range l {
				if !yield(Lane(lane), f) {
					return
				}
			}
		case first != Flow{}:
			yield(Everything, first)
		}
	}
}
