package expect

import (
	"fmt"
	"slices"
	"time"

	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/nat"
	"peerlab.example/peerlab/internal/testcoord/record"
)

// This file puts into words what routers have done to a failure. router_role.go decides which drops count.

// Failure is a step or an invariant that has just failed in a run with routers.
type Failure struct {
	Start time.Duration
	// Waiting has the peers at which something has not happened.
	Waiting []Waiter
	// Verdict is set if it has judged all peers together, and found something wrong.
	Verdict bool
	// Routed are the peers behind routers. Blocked is in the order of nat.Ledger.Blocked.
	Routed  []string
	Blocked []nat.Blocked
}

// Explain adds routers to the explanation of the failure: drops before its other causes, and members behind
// routers after them.
func (f Failure) Explain(run *record.Run, out *record.Explanation) {
	h, roles := newHistory(run, run.Duration), f.roles(run)
	var drops record.Explanation
	var shown []nat.Passage
	for _, want := range []role{cause, circumstance} {
		for i, b := range f.Blocked {
			if roles[i] != want || len(shown) == maxCauses {
				continue
			}
			if slices.ContainsFunc(shown, b.SameWay) || h.isGossip(b.Passage) {
				continue
			}
			if shown = append(shown, b.Passage); want == cause {
				addCause(&drops, h.drop(b, f.Start))
			} else {
				out.Faults = append(out.Faults, fmt.Sprintf("%s since %s, because %s", b.What(), at(b.Since), b.Because()))
			}
		}
	}
	out.Causes, out.Parts = append(drops.Causes, out.Causes...), append(drops.Parts, out.Parts...)
	members := slices.DeleteFunc(slices.Clone(f.Routed), func(name string) bool { return !slices.Contains(h.members, name) })
	if len(members) > 0 && len(drops.Causes) == 0 {
		addCause(out, unreachable(members...))
	}
}

// drop describes a blocked flow for a failure with this start.
func (h *history) drop(b nat.Blocked, start time.Duration) reason {
	when := b.Since
	if when < start {
		when = b.Last
	}
	r := fact("%s at %s, because %s", b.What(), at(when), b.Because())
	if b.Why == nat.Private && slices.Contains(h.members, b.Router) {
		return because(r, unreachable(b.Router))
	}
	return describe(r, h.lostMapping(b, when))
}

// lostMapping says how a router has lost the mapping of a flow before a time, if that is known.
func (h *history) lostMapping(b nat.Blocked, before time.Duration) reason {
	move, everReset := event.MachineFault(event.Router, b.Router, string(nat.Move), true).GetRule(), false
	for _, e := range slices.Backward(h.faults) {
		if e.Kind != event.Router || e.At[0].Peer != b.Router || e.From > before {
			continue
		}
		switch everReset = true; {
		case b.Why == nat.Moved && e.Text == move:
			return fact("it got the new one at %s", at(e.From))
		case b.Why == nat.Ended && e.From >= b.Passed:
			return fact("it forgot its mappings at %s", at(e.From))
		}
	}
	if b.Why == nat.Ended && !everReset {
		return fact("it had been idle for too long")
	}
	return reason{}
}

// isGossip reports whether a packet is for the gossip of a member. That goes on whatever the steps do.
func (h *history) isGossip(p nat.Passage) bool {
	address := p.Address.String()
	return p.Why == nat.Private && slices.ContainsFunc(h.Of[p.Router], func(e record.Event) bool {
		return e.GetJoined().GetPeer() == p.Router && e.GetJoined().GetAddr() == address
	})
}

func unreachable(members ...string) reason {
	if len(members) > 1 {
		return fact("%s are behind routers, but peerlab's members must be reachable", list(members))
	}
	return fact("%s is behind a router, but peerlab's members must be reachable", members[0])
}
