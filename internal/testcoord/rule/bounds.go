package rule

import (
	"fmt"
	"slices"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/expect"
)

// This file evaluates a rule, such as "at most 1 of all answer role = leader", on one sample per
// peer. A sample's Presence is Answered, Silent (the peer runs, but has not answered yet), Absent
// (it is dead or frozen), or Failed (it is starting, or its command failed). Its Life tells the
// processes of a restarted peer apart. Since is when its True or Value last changed, and SeenSince
// when its description, Seen, did.

// peersShown limits the peers in a message.
const peersShown = 10

// Bounds say what a rule requires. Unless Agree or Named is set, the condition must be true at no
// fewer than Least and no more than Most peers.
type Bounds struct {
	Least, Most int
	// Agree is set if the peers must have the same value. Named is set if the function of a named
	// rule (Probe.Check) evaluates their answers together.
	Agree, Named bool
	// Each is set if a condition must be true at every peer. The probes then evaluate its negation,
	// and Most is 0, so a true sample is a violation.
	Each bool
}

// countsPeers reports whether the rule is about a condition, and not about values.
func (r Bounds) countsPeers() bool { return !r.Agree && !r.Named }

// sameState reports whether a peer is in the same state in two samples. A peer that is dead or
// frozen is the same as one at which the condition is false. With Each, True means that the peer
// violates the rule, and it does not matter whether by an error or by a wrong answer.
func (r Bounds) sameState(a, b expect.Sample) bool {
	switch {
	case a.Presence == expect.Silent || b.Presence == expect.Silent:
		return false
	case r.countsPeers() && !a.True && !b.True:
		return true
	case r.Each && a.True && b.True:
		return a.Life == b.Life
	}
	return a.Presence == b.Presence && a.Life == b.Life && a.True == b.True && a.Value == b.Value
}

func filter(samples []expect.Sample, keep func(expect.Sample) bool) []expect.Sample {
	return slices.DeleteFunc(slices.Clone(samples), func(s expect.Sample) bool { return !keep(s) })
}

func isTrue(s expect.Sample) bool { return s.True }

func hasAnswered(s expect.Sample) bool { return s.Presence == expect.Answered }

func isSilent(s expect.Sample) bool { return s.Presence == expect.Silent }

// hasValue reports whether a sample has a value to agree on. An empty or null answer is none,
// because with it programs say that they have not decided yet.
func hasValue(s expect.Sample) bool {
	return s.Presence == expect.Answered && s.Value != "" && s.Value != "null"
}

func differ(samples []expect.Sample) bool {
	return slices.ContainsFunc(samples, func(s expect.Sample) bool { return !s.Agrees(samples[0]) })
}

func peersOf(samples []expect.Sample) []string {
	return phrase.Each(samples, func(s expect.Sample) string { return s.Peer })
}

// dependsOnSilent reports whether the result depends on peers that have not answered yet.
func (r Bounds) dependsOnSilent(samples []expect.Sample) bool {
	yes, silent := len(filter(samples, isTrue)), len(filter(samples, isSilent))
	return silent > 0 && (!r.countsPeers() || yes < r.Least || yes+silent > r.Most)
}

// tooFewTrue reports whether the condition is known to be true at too few peers.
func (r Bounds) tooFewTrue(samples []expect.Sample) bool {
	return len(filter(samples, isTrue)) < r.Least
}

// met reports whether the samples fulfil the rule, whatever the silent peers would say. result is
// the common value, or the peers at which the condition is true.
func (r Bounds) met(samples []expect.Sample) (result []string, met bool) {
	if r.Agree {
		present := filter(samples, func(s expect.Sample) bool { return s.Presence != expect.Absent })
		unknown := slices.ContainsFunc(present, func(s expect.Sample) bool { return s.Presence != expect.Answered })
		if len(present) < 2 || unknown || differ(present) {
			return nil, false
		}
		return []string{present[0].Value}, true
	}
	at := peersOf(filter(samples, isTrue))
	return at, len(at) >= r.Least && len(at) <= r.Most && !r.dependsOnSilent(samples) && r.answered(samples)
}

// answered reports whether enough peers have answered to evaluate the rule.
func (r Bounds) answered(samples []expect.Sample) bool {
	n := len(filter(samples, hasAnswered))
	return n > 1 || n == 1 && !r.Agree
}

// isExercised reports whether the samples really test an invariant: two peers have a value, or the
// condition is true at enough peers. An invariant that is never exercised is inconclusive.
func (r Bounds) isExercised(samples []expect.Sample) bool {
	switch {
	case r.Agree:
		return len(filter(samples, hasValue)) > 1
	case r.Most == 0:
		return r.answered(samples)
	}
	return len(filter(samples, isTrue)) >= max(1, r.Least)
}

// counterexample returns the samples that together contradict the rule, or nil. It uses only peers
// whose state has not changed after the time since.
func (r Bounds) counterexample(samples []expect.Sample, since time.Duration) []expect.Sample {
	steady := filter(samples, func(s expect.Sample) bool { return s.Presence != expect.Silent && s.Since <= since })
	if r.Agree {
		if valued := filter(steady, hasValue); differ(valued) {
			return valued
		}
		return nil
	}
	if yes := filter(steady, isTrue); len(yes) > r.Most {
		return yes
	}
	no := filter(steady, func(s expect.Sample) bool { return !s.True })
	if mayBeTrue := len(samples) - len(no); mayBeTrue < r.Least {
		return no
	}
	return nil
}

// describe explains how a counterexample violates the rule at a given time.
func (r *Rule) describe(against []expect.Sample, when time.Duration) string {
	at := "at " + record.Seconds(when)
	if r.Agree {
		against = slices.Clone(against)
		other := slices.IndexFunc(against, func(s expect.Sample) bool { return !s.Agrees(against[0]) })
		against[1], against[other] = against[other], against[1] // the first two then differ, even if the list is cut
		return at + " " + shortList(phrase.Each(against, func(s expect.Sample) string {
			return fmt.Sprintf("%s had %s (since %s)", s.Peer, record.Quoted(s.Value), record.Seconds(s.Since))
		}))
	}
	peers := shortList(phrase.Each(against, func(s expect.Sample) string {
		return fmt.Sprintf("%s (since %s)", s.Peer, record.Seconds(s.Since))
	}))
	switch {
	case r.Each:
		return fmt.Sprintf("%s %s violated %s", at, peers, r.Condition)
	case !against[0].True:
		return fmt.Sprintf("%s too few peers had %s: not %s", at, r.Condition, peers)
	}
	return fmt.Sprintf("%s %s had %s", at, peers, r.Condition)
}

// describeAll describes what each peer has.
func describeAll(samples []expect.Sample) []string {
	width := 0
	for _, s := range samples {
		width = max(width, len(s.Peer))
	}
	return phrase.FirstLines(phrase.Each(samples, func(s expect.Sample) string {
		line := fmt.Sprintf("seen    %-*s  %s", width, s.Peer, phrase.Clean(s.Seen))
		if s.Presence == expect.Answered {
			line += ", since " + record.Seconds(s.SeenSince)
		}
		return line
	}), peersShown)
}

func shortList(texts []string) string {
	if len(texts) > peersShown {
		return phrase.JoinFirst(texts, peersShown, ", ")
	}
	return phrase.List(texts)
}
