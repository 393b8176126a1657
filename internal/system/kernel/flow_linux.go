package kernel

import (
	"slices"
	"time"

	"peerlab.example/peerlab/internal/network"
)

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

func (l trafficKind) tcp() bool { return l == streams || l == rpc }

// channel returns the channel whose queues the kind of traffic shares.
func (l trafficKind) channel() network.Channel {
	return [numTrafficKinds]network.Channel{network.Packets, network.Packets, network.Streams, network.RPC, network.Packets}[l]
}

// obeys reports whether a fault affects the kind of traffic. Only faults for all channels affect others.
func (l trafficKind) obeys(r *network.Fault) bool {
	return r.On(l.channel()) && (l != others || r.On(network.Streams) && r.On(network.RPC))
}

// heldBack is the delay of packets that others overtake, if no fault adds latency.
const heldBack = 10 * time.Millisecond

// netemDelay is what a netem queue does.
type netemDelay struct{ latency, jitter time.Duration }

// flow has the faults for one kind of traffic from one peer to another, except for limits. Its fractions are
// from 0 to 1.
type flow struct {
	netemDelay
	// undelayed is the fraction of the packets that have no latency. It is 0 if several latencies
	// add up.
	undelayed                float64
	loss, duplicate, reorder float64
}

// crossing returns the faults that affect packets from one peer to another.
func crossing(faults []network.Fault, from, to string) []network.Fault {
	return slices.DeleteFunc(slices.Clone(faults), func(r network.Fault) bool { return !r.Crosses(from, to) })
}

// flowOf combines the faults for a kind of traffic.
func flowOf(faults []network.Fault, l trafficKind) (f flow) {
	for i := range faults {
		if l.obeys(&faults[i]) {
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
	case network.Bandwidth, network.Reset: // see network.Links.Queues
	}
}

// delayed returns the delay of the flow, and the fraction of the packets that skip it, and so
// overtake the others.
func (f *flow) delayed() (d netemDelay, skip float64) {
	if f.reorder > 0 && f.netemDelay == (netemDelay{}) {
		return netemDelay{latency: heldBack}, 1 - f.reorder
	}
	return f.netemDelay, max(f.reorder, f.undelayed)
}
