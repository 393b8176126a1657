package rule

import (
	"slices"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/expect"
)

// This file classifies why a rule over several peers has failed. A rule counts the peers at which a
// condition is true (from Least to Most), requires it at Each peer, or requires that peers Agree on
// a value. A counterexample is a set of samples that together contradict it.

// The ways in which a rule can fail.
const (
	tooManyPeers record.FailureKind = "too-many-peers"
	tooFewPeers  record.FailureKind = "too-few-peers"
	falseAtPeer  record.FailureKind = "false-at-a-peer"
	disagreement record.FailureKind = "disagreement"
	unsatisfied  record.FailureKind = "unsatisfied"
	// ruleFailed means that the function or expression of a named rule has an error of its own.
	ruleFailed record.FailureKind = "rule-failed"
	// noAnswer means that a running peer is silent, or that its command fails.
	noAnswer = expect.NoAnswer
)

// kindOf returns the kind of failure for a counterexample.
func (r Bounds) kindOf(against []expect.Sample) record.FailureKind {
	switch {
	case r.Agree:
		return disagreement
	case r.Each:
		return falseAtPeer
	case against[0].True:
		return tooManyPeers
	}
	return tooFewPeers
}

// kindOfUnmet returns the kind of failure for samples that did not meet the rule in time.
func (r Bounds) kindOfUnmet(samples []expect.Sample) record.FailureKind {
	switch against := r.counterexample(samples, forever); {
	case against != nil:
		return r.kindOf(against)
	case r.Agree && !slices.ContainsFunc(samples, isSilent) && r.answered(samples): // some peers lack the value
		return disagreement
	}
	return noAnswer
}

// kindOfUnmet returns the kind of failure for a rule about events that was not met in time, but has
// no permanent violation.
func (t *eventTally) kindOfUnmet() record.FailureKind {
	tooMany := func(g *eventGroup) bool { return len(t.trueAt(g)) > t.Most }
	switch {
	case t.Agree && slices.ContainsFunc(t.groups, (*eventGroup).differs):
		return disagreement
	case t.Agree:
	case slices.ContainsFunc(t.groups, tooMany), len(t.groups) == 0 && tooMany(&eventGroup{}):
		return tooManyPeers
	case slices.ContainsFunc(t.groups, t.overshoots):
		return tooFewPeers
	}
	return expect.MissingEvent
}

// differs reports whether the latest events of two peers have different values.
func (g *eventGroup) differs() bool {
	values := map[string]bool{}
	for _, l := range g.of {
		values[l.last.value] = true
	}
	return len(values) > 1
}

// overshoots reports whether a peer has logged more events of a group than the predicate allows.
func (t *eventTally) overshoots(g *eventGroup) bool {
	for _, l := range g.of {
		if t.probe.Event.Count.TooMany(l.n) {
			return true
		}
	}
	return false
}
