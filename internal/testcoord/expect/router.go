package expect

import (
	"fmt"
	"slices"
	"time"

	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/nat"
	"peerlab.example/peerlab/internal/testcoord/record"
)

// This file decides which drops at routers have caused a failure. Most have not: programs try addresses
// that cannot work, and every punched hole begins with a dropped packet.

// Failure describes a step that has just failed.
type Failure struct {
	Start time.Duration
	// Unmet has its peers that wait for something. Want is nil if they wait for the step's own commands.
	Unmet []Unmet
	// Joins is set if the step has made members behind routers.
	Joins bool
}

// AtRouters explains a failure with routers, as far as they have caused it. routed are the peers behind
// routers, and blocked is in the order of nat.Ledger.Blocked.
func AtRouters(run *record.Run, step Failure, routed []string, blocked []nat.Blocked) (out record.Explanation) {
	h := newHistory(run, run.Duration)
	if step.Joins || slices.ContainsFunc(step.Unmet, func(u Unmet) bool { return aboutMembers(u.Want) }) {
		if out = Unreachable(run, routed); out.Causes != nil {
			return out
		}
	}
	var shown []nat.Passage
	for _, b := range blocked {
		if len(shown) == maxCauses || slices.ContainsFunc(shown, b.SameWay) || h.isGossip(b.Passage) {
			continue
		}
		switch role := roleIn(run, step, b); role {
		case cause:
			r := h.drop(b, step.Start)
			out.Causes, out.Parts = append(out.Causes, r.String()), append(out.Parts, r.parts()...)
		case background:
			out.Faults = append(out.Faults, fmt.Sprintf("%s since %s, because %s", b.What(), at(b.Since), b.Because()))
		default:
			continue
		}
		shown = append(shown, b.Passage)
	}
	return out
}

// role is what a blocked flow has to do with a failure.
type role int

const (
	unrelated  role = iota
	background      // it may matter: it began before the step, or broke a path of other peers during it
	cause
)

// roleIn returns the largest role of a flow for the peers of a step.
func roleIn(run *record.Run, step Failure, b nat.Blocked) (r role) {
	broken := b.Why == nat.Moved || b.Why == nat.Ended // unlike other drops, these are never routine
	for _, u := range step.Unmet {
		if u.Never {
			continue
		}
		from := step.Start
		if u.Want != nil {
			from = provoked(run, step.Start, u)
		}
		first := max(from, b.Since)
		switch {
		case b.Last < from || b.Passed >= first:
			// It is over, or the two peers have found another way.
		case b.Last < step.Start && b.Heard >= first && BasisOf(u.Want) != Answer:
			// The command before the step may have used a relay.
		case u.Want != nil && BasisOf(u.Want) == Answer && (from == step.Start || b.Since > step.Start):
			// The answer was there before.
		case u.Peer != b.From && u.Peer != b.To:
			if broken && b.Since >= from {
				r = background
			}
		case b.Since >= from, run.FailingAt(b.Since, b.From, b.To), broken && !run.PassedSince(b.Since, u.Peer):
			return cause
		default:
			r = background
		}
	}
	return r
}

// provoked returns the start of the commands that an expectation checks, or else its own start. A command
// that has failed has its own cause, unless the expectation is about its answer. One that has passed
// has lacked nothing for its answer.
func provoked(run *record.Run, start time.Duration, u Unmet) time.Duration {
	answer := BasisOf(u.Want) == Answer
	from, latest := start, time.Duration(0)
	for _, o := range slices.Backward(run.Operations) {
		switch {
		case o.Start > start || o.Workload != 0 || answer && o.Peer != u.Peer:
			continue
		case o.End < latest && o.End != 0, o.Passed() == answer: // commands of one step overlap
			return from
		}
		from, latest = min(from, o.Start), max(latest, o.Start)
	}
	return from
}

// drop describes a blocked flow, and what has happened to its router.
func (h *history) drop(b nat.Blocked, start time.Duration) reason {
	when := b.Since
	if when < start {
		when = b.Last
	}
	r := fact("%s at %s, because %s", b.What(), at(when), b.Because())
	if b.Why == nat.Private && slices.Contains(h.members, b.Router) {
		return because(r, unreachable([]string{b.Router}))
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
	return slices.ContainsFunc(h.Of[p.Router], func(e record.Event) bool {
		return e.GetJoined().GetPeer() == p.Router && e.GetJoined().GetAddr() == p.Address.String()
	})
}

// aboutMembers reports whether a predicate depends on members that reach each other. It accepts nil.
func aboutMembers(p Predicate) bool {
	switch p := p.(type) {
	case Members, Includes:
		return true
	case Event:
		kinds := []string{"joined", "suspected", "recovered", "left", "lost", "updated", "message", "dropped", "data"}
		return !p.Own && slices.Contains(kinds, p.Kind)
	}
	return false
}

// Unreachable explains a failure among members, if some of the peers behind routers are members.
func Unreachable(run *record.Run, routed []string) record.Explanation {
	members := newHistory(run, run.Duration).members
	if routed = record.Without(routed, record.Without(routed, members)); len(routed) == 0 {
		return record.Explanation{}
	}
	r := unreachable(routed)
	return record.Explanation{Causes: []string{r.String()}, Parts: r.parts()}
}

func unreachable(members []string) reason {
	if len(members) > 1 {
		return fact("%s are behind routers, but peerlab's members must be reachable", list(members))
	}
	return fact("%s is behind a router, but peerlab's members must be reachable", members[0])
}
