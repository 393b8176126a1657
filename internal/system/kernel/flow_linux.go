package kernel

import (
	"slices"
	"time"

	"peerlab.example/peerlab/internal/network"
)

// Faults select traffic by channel: packets (UDP), streams (gossip over TCP) or rpc (other TCP).
// This file maps the channels to what a kernel filter can see in a packet. It also combines all
// faults from one peer to another into one delay, and one probability each for loss, duplication
// and reordering.

// trafficKind is a kind of packets that filters distinguish.
type trafficKind uint32

const (
	packets         trafficKind = iota // UDP to one receiver
	broadcasts                         // UDP to many, including multicast
	streams                            // TCP from or to GossipPort
	rpc                                // all other TCP
	others                             // such as ICMP
	numTrafficKinds                    // the number of kinds of traffic
)

func (k trafficKind) tcp() bool { return k == streams || k == rpc }

// channel returns the channel whose queues the kind of traffic shares.
func (k trafficKind) channel() network.Channel {
	return [numTrafficKinds]network.Channel{
		packets: network.Packets, broadcasts: network.Packets, others: network.Packets,
		streams: network.Streams, rpc: network.RPC,
	}[k]
}

// obeys reports whether a fault affects the kind of traffic. The kind "others" shares the queues of
// packets, but only a fault for all channels affects it.
func (k trafficKind) obeys(r *network.Fault) bool {
	if k == others {
		return r.On(network.Packets) && r.On(network.Streams) && r.On(network.RPC)
	}
	return r.On(k.channel())
}

// heldBack is the delay of the packets that a Reorder fault holds back, if no fault adds latency.
const heldBack = 10 * time.Millisecond

// netemDelay is what a netem queue does.
type netemDelay struct{ latency, jitter time.Duration }

// flow is the combined effect of the faults on one kind of traffic from one peer to another, except
// for bandwidth limits. Its fractions are from 0 to 1.
type flow struct {
	netemDelay
	// undelayed is the fraction of the packets that have no latency. If several latencies add up,
	// it is 0 as an approximation, because a flow has only one delay.
	undelayed                float64
	loss, duplicate, reorder float64
}

// crossing returns the faults that affect packets from one peer to another.
func crossing(faults []network.Fault, from, to string) []network.Fault {
	return slices.DeleteFunc(slices.Clone(faults), func(r network.Fault) bool { return !r.Crosses(from, to) })
}

// flowOf combines the faults for a kind of traffic.
func flowOf(faults []network.Fault, traffic trafficKind) (f flow) {
	for i := range faults {
		if traffic.obeys(&faults[i]) {
			f.add(&faults[i])
		}
	}
	return f
}

func (f *flow) add(r *network.Fault) {
	either := func(a, b float64) float64 { return 1 - (1-a)*(1-b) }
	switch share := r.Percent / 100; r.Kind {
	case network.Partition, network.Unreachable:
		f.loss = 1
	case network.Latency:
		f.undelayed = 0
		if share > 0 && f.latency == 0 {
			f.undelayed = 1 - share
		}
		f.latency, f.jitter = f.latency+r.Delay, f.jitter+r.Jitter
	case network.Loss:
		f.loss = either(f.loss, share)
	case network.Duplicate:
		f.duplicate = either(f.duplicate, share)
	case network.Reorder:
		f.reorder = either(f.reorder, share)
	case network.Bandwidth, network.Reset: // limits are queues, and a reset does not last
	}
}

// delayed returns the delay of the flow, and the fraction of the packets that skip it, and so
// overtake the others. With latency, the reordered packets are those that skip it. Without latency,
// they are held back, and all others skip that delay.
func (f *flow) delayed() (d netemDelay, skip float64) {
	if f.reorder > 0 && f.netemDelay == (netemDelay{}) {
		return netemDelay{latency: heldBack}, 1 - f.reorder
	}
	return f.netemDelay, max(f.reorder, f.undelayed)
}
