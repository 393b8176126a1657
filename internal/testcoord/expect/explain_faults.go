package expect

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/record"
)

// This file finds the fault that kept two peers from communicating.

// describePeriod says when a fault was active.
func describePeriod(e record.Episode) reason {
	if e.Over {
		return fact("from %s to %s", runTime(e.From), runTime(e.To))
	}
	return fact("since %s", runTime(e.From))
}

// A network fault can be limited to some channels. These are the channels that membership gossip
// and the messages of applications use.
var (
	gossip   = []network.Channel{network.Packets, network.Streams}
	messages = []network.Channel{network.RPC}
)

// linkTraffic is the traffic between two peers during some time.
type linkTraffic struct {
	a, b     string
	traffic  []network.Channel
	from, to time.Duration
	both     string // text to use instead of the two names, such as "them"; may be empty
}

// affectedBy reports whether the fault e affected one of the two peers between from and to.
func (l linkTraffic) affectedBy(e record.Episode) bool {
	return slices.ContainsFunc(e.At, func(f record.Fault) bool {
		return (f.Peer == l.a || f.Peer == l.b) && f.From <= l.to && l.from <= f.To
	})
}

// explainLinkFault returns a reason if one of the two peers was frozen, or if a partition or a
// missing route separated them. Other faults are not certain causes, because some traffic gets
// through them.
func (h *runHistory) explainLinkFault(l linkTraffic) reason {
	for _, e := range h.faults {
		if e.Kind == event.Freeze && l.affectedBy(e) {
			return fact("%s was frozen %s", e.At[0].Peer, describePeriod(e))
		}
	}
	for _, e := range h.faults {
		if effect := l.describeBlock(e.Network); effect != "" && l.affectedBy(e) {
			cause := "a partition"
			if e.Network.Kind == network.Unreachable {
				cause = "a missing route"
			}
			r := fact("%s %s %s", cause, effect, describePeriod(e))
			r.root = e.Text
			return r
		}
	}
	return reason{}
}

// describeBlock describes how a network fault blocks the traffic. It returns "" if the fault does
// not block it.
func (l linkTraffic) describeBlock(r network.Fault) string {
	if !r.Kind.Blocks() || !slices.ContainsFunc(l.traffic, r.On) {
		return ""
	}
	switch there, back := r.Crosses(l.a, l.b), r.Crosses(l.b, l.a); {
	case there && back:
		return "separated " + cmp.Or(l.both, l.a+" and "+l.b)
	case there:
		return fmt.Sprintf("blocked all traffic from %s to %s", l.a, l.b)
	case back:
		return fmt.Sprintf("blocked all traffic from %s to %s", l.b, l.a)
	}
	return ""
}
