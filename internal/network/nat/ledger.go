package nat

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

// mostFlows limits the flows in a Ledger. A full ledger begins again.
const mostFlows = 4096

// Ledger remembers which flows routers drop. The zero value is empty. It is not safe for concurrent use.
type Ledger struct {
	dropped map[Passage]span
}

type span struct{ since, last time.Duration }

// way is the traffic of one protocol between the peer of a router and another peer.
type way struct {
	router, other string
	tcp           bool
}

func (p Passage) way() way {
	if p.From == p.Router {
		return way{p.Router, p.To, p.TCP}
	}
	return way{p.Router, p.From, p.TCP}
}

// Add notes a packet, at a time of the run.
func (l *Ledger) Add(now time.Duration, p Passage) {
	if l.dropped == nil {
		l.dropped = map[Passage]span{}
	}
	if p.Why == "" {
		for _, p.Why = range Reasons {
			delete(l.dropped, p)
		}
		if p.TCP { // a new connection replaces those that have ended
			maps.DeleteFunc(l.dropped, func(old Passage, _ span) bool { return old.From == p.Router && old.way() == p.way() })
		}
		return
	}
	s, known := l.dropped[p]
	if !known {
		if s.since = now; len(l.dropped) == mostFlows {
			clear(l.dropped)
		}
	}
	l.dropped[p] = span{s.since, now}
}

// Clone returns a copy.
func (l *Ledger) Clone() Ledger {
	return Ledger{maps.Clone(l.dropped)}
}

// Blocked is a flow whose latest packet a router has dropped.
type Blocked struct {
	Passage
	// Since and Last are the times of its first and its latest drop.
	Since, Last time.Duration
}

// Blocked returns the blocked flows in the order of their latest drops.
func (l *Ledger) Blocked() (all []Blocked) {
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
