package nat

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

// maxFlows limits the flows in a DropLog. A full log is cleared.
const maxFlows = 4096

// DropLog remembers the flows whose packets NAT routers drop, so that a failure can be explained.
// Here a flow is all packets with the same Packet value: the same router, ends, protocol, address
// and reason. The log forgets a flow when a packet of it passes. The zero value is empty. It is not
// safe for concurrent use.
type DropLog struct {
	dropped map[Packet]dropTimes
}

// dropTimes has the times of the first and the latest drop of a flow.
type dropTimes struct{ since, last time.Duration }

// peerFlow is the traffic of one protocol between the peer of a router and another peer.
type peerFlow struct {
	router, other string
	tcp           bool
}

func (p Packet) flow() peerFlow {
	if p.From == p.Router {
		return peerFlow{p.Router, p.To, p.TCP}
	}
	return peerFlow{p.Router, p.From, p.TCP}
}

// Add records that a router has dropped a packet or let it in. now is the time of the run.
func (l *DropLog) Add(now time.Duration, p Packet) {
	if l.dropped == nil {
		l.dropped = map[Packet]dropTimes{}
	}
	// The packet has passed, so forget its earlier drops, whatever their reason was.
	if p.Why == "" {
		for _, reason := range Reasons {
			p.Why = reason
			delete(l.dropped, p)
		}
		if p.TCP { // a new connection replaces those that have ended
			maps.DeleteFunc(l.dropped, func(old Packet, _ dropTimes) bool { return old.From == p.Router && old.flow() == p.flow() })
		}
		return
	}
	times, known := l.dropped[p]
	if !known {
		times.since = now
		if len(l.dropped) == maxFlows {
			clear(l.dropped)
		}
	}
	l.dropped[p] = dropTimes{times.since, now}
}

// Clone returns a copy.
func (l *DropLog) Clone() DropLog {
	return DropLog{maps.Clone(l.dropped)}
}

// Blocked is a flow whose latest packet a router has dropped.
type Blocked struct {
	Packet
	// Since and Last are the times of its first and its latest drop.
	Since, Last time.Duration
}

// Blocked returns the blocked flows in the order of their latest drops.
func (l *DropLog) Blocked() (all []Blocked) {
	for p, s := range l.dropped {
		all = append(all, Blocked{p, s.since, s.last})
	}
	slices.SortFunc(all, func(a, b Blocked) int {
		if a.Last != b.Last {
			return cmp.Compare(a.Last, b.Last)
		}
		return cmp.Compare(a.String(), b.String())
	})
	return all
}
