package nat

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

// mostFlows limits the flows in a Ledger. A full ledger begins again.
const mostFlows = 4096

// Ledger remembers which flows routers drop, and when they last let something in. The zero value is
// empty. It is not safe for concurrent use.
type Ledger struct {
	dropped map[Passage]span
	passed  map[way]time.Duration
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

// SameWay reports whether two packets have the same router, protocol and other peer.
func (p Passage) SameWay(o Passage) bool { return p.way() == o.way() }

// Add notes a packet, at a time of the run.
func (l *Ledger) Add(now time.Duration, p Passage) {
	if l.dropped == nil {
		*l = Ledger{map[Passage]span{}, map[way]time.Duration{}}
	}
	if p.Why == "" {
		l.passed[p.way()] = now
		for _, p.Why = range Reasons {
			delete(l.dropped, p)
		}
		if p.TCP { // a new connection replaces those that have ended
			maps.DeleteFunc(l.dropped, func(old Passage, _ span) bool { return old.From == p.Router && old.SameWay(p) })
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
	return Ledger{maps.Clone(l.dropped), maps.Clone(l.passed)}
}

// Blocked is a flow whose latest packet a router has dropped.
type Blocked struct {
	Passage
	// Since and Last are the times of its first and its latest drop.
	Since, Last time.Duration
	// Passed is when the router last let in a packet with this protocol from the other peer. Heard is
	// when it last let in any packet. Both are zero if it never did.
	Passed, Heard time.Duration
}

// Blocked returns the blocked flows: first by the order of Reasons, and then the oldest first.
func (l *Ledger) Blocked() (all []Blocked) {
	heard := map[string]time.Duration{}
	for w, at := range l.passed {
		heard[w.router] = max(heard[w.router], at)
	}
	for p, s := range l.dropped {
		all = append(all, Blocked{p, s.since, s.last, l.passed[p.way()], heard[p.Router]})
	}
	slices.SortFunc(all, func(a, b Blocked) int {
		order := cmp.Or(cmp.Compare(slices.Index(Reasons, a.Why), slices.Index(Reasons, b.Why)), cmp.Compare(a.Since, b.Since))
		if order == 0 {
			return cmp.Compare(a.String(), b.String())
		}
		return order
	})
	return all
}
