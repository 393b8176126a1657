package network

import (
	"cmp"
	"slices"
	"time"

	"peerlab.example/peerlab/internal/network/transit"
)

// Links describes the network of a run without its faults: the fixed latencies and bandwidths. The
// zero value has no limits and no latency. Links must not change while a network uses it.
type Links struct {
	// Own has, by name, the link that connects each peer to the network. Peers without an entry
	// have no limits.
	Own map[string]Link `json:",omitempty"`
	// Between has the latencies between groups. If several connect two peers, the last one counts.
	Between []Distance `json:",omitempty"`
}

// Link connects one peer to the network.
type Link struct {
	// Up and Down are in bytes per second, with the headers of packets. 0 means no limit.
	Up, Down int64
	// Latency delays all that the peer sends, and all that it receives.
	Latency time.Duration
}

// Distance is the latency between the peers of two groups, in each direction.
type Distance struct {
	A, B    map[string]bool
	Latency time.Duration
}

// Empty reports whether the links affect nothing.
func (l Links) Empty() bool { return len(l.Own) == 0 && len(l.Between) == 0 }

// Latency returns the sum of the latencies on the way from one peer to another.
func (l Links) Latency(from, to string) time.Duration {
	ends := l.Own[from].Latency + l.Own[to].Latency
	for _, d := range slices.Backward(l.Between) {
		if d.A[from] && d.B[to] || d.B[from] && d.A[to] {
			return ends + d.Latency
		}
	}
	return ends
}

// Outside is the name that paths use for the coordinator, the process that runs a test. Its traffic
// passes no link, has no faults, and is not counted. No peer can have this name, because of the
// comma.
const Outside = ",coordinator"

// Path returns the latencies, faults and queues from one peer to another. base has the conditions
// without links and faults.
func (l Links) Path(base transit.Conditions, faults []Fault, from, to string, ch Channel) transit.Path {
	return l.path(base, affecting(faults, from, to, ch), from, to)
}

// Queues returns the queues that data must pass from one peer to another, in order: the sender's
// uplink, the queues of Bandwidth faults, and the receiver's downlink. If the results for two
// channels contain the same queue, those channels share its bandwidth.
func (l Links) Queues(faults []Fault, from, to string, ch Channel) []transit.Queue {
	return l.queues(affecting(faults, from, to, ch), from, to)
}

// Refusal returns the fault that makes the sends of one peer to another fail, or nil.
func Refusal(faults []Fault, from, to string, ch Channel) *Fault {
	if from == Outside || to == Outside {
		return nil
	}
	for i := range faults {
		if r := &faults[i]; r.Kind == Unreachable && r.On(ch) && r.Crosses(from, to) {
			return r
		}
	}
	return nil
}

func affecting(faults []Fault, from, to string, ch Channel) (some []*Fault) {
	for i := range faults {
		if r := &faults[i]; r.On(ch) && r.Crosses(from, to) {
			some = append(some, r)
		}
	}
	return some
}

// path returns the latencies, faults and queues from one peer to another. Unlike Path, it takes
// only faults that are known to affect this link.
func (l Links) path(base transit.Conditions, faults []*Fault, from, to string) transit.Path {
	p := transit.Path{From: from, To: to, Base: base, Local: from == Outside || to == Outside}
	if p.Local {
		return p
	}
	p.Base.Delay += l.Latency(from, to)
	p.Queues = l.queues(faults, from, to)
	for _, r := range faults {
		if r.Kind != Bandwidth {
			p.Faults = append(p.Faults, transit.Fault{ID: r.ID, Conditions: r.Conditions()})
		}
	}
	return p
}

func (l Links) queues(faults []*Fault, from, to string) (queues []transit.Queue) {
	if up := l.Own[from].Up; up > 0 {
		queues = append(queues, transit.Queue{Kind: transit.Uplink, BytesPerSecond: up})
	}
	queues = append(queues, bandwidthQueues(faults)...)
	if down := l.Own[to].Down; down > 0 {
		queues = append(queues, transit.Queue{Kind: transit.Downlink, BytesPerSecond: down})
	}
	return queues
}

// bandwidthQueues returns the queues of Bandwidth faults. It omits a limit if a smaller one covers
// all its channels.
func bandwidthQueues(faults []*Fault) (queues []transit.Queue) {
	covers := func(a, b transit.Queue) bool {
		return a.BytesPerSecond <= b.BytesPerSecond && a.Channels&b.Channels == b.Channels
	}
	for _, r := range faults {
		if r.Kind != Bandwidth {
			continue
		}
		q := transit.Queue{Kind: transit.Limit, Channels: r.channelBits(), BytesPerSecond: r.BytesPerSecond, Fault: r.ID}
		redundant := slices.ContainsFunc(queues, func(other transit.Queue) bool { return covers(other, q) })
		if !redundant {
			queues = slices.DeleteFunc(queues, func(other transit.Queue) bool { return covers(q, other) })
			queues = append(queues, q)
		}
	}
	slices.SortFunc(queues, func(a, b transit.Queue) int { return cmp.Compare(a.Channels, b.Channels) })
	return queues
}

// channelBits returns the channels that the fault affects as a bit set, with bit i for
// channelNames[i].
func (r *Fault) channelBits() (bits uint8) {
	for i, name := range channelNames {
		if r.On(Channel(name)) {
			bits |= 1 << i
		}
	}
	return bits
}

// Traffic is what a peer has sent and received.
type Traffic = transit.Traffic
