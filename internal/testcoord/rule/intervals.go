package rule

import (
	"slices"
	"time"

	"peerlab.example/peerlab/internal/record"
)

// This file records the intervals in which the condition of a rule was true at a peer. Reports draw them
// as bands.

// maxIntervals limits the intervals of a run. Those that violate a rule are always kept.
const maxIntervals = 20_000

// recordInterval records one interval. violates is set if the interval is part of a violation.
func (ev *Evaluator) recordInterval(r *Rule, peer string, from, to time.Duration, violates bool) {
	if ev.intervals.Add(1) > maxIntervals && !violates {
		ev.book.Write(record.Change{LeftOut: map[string]uint64{"times at which a rule was true": 1}})
		return
	}
	ev.book.Write(record.Change{Truth: &record.ConditionSpan{Line: r.Line, Text: r.probedCondition(), Peer: peer, From: from, To: to}})
}

// recordEvents records an interval without length for each event that made the condition true.
func (ev *Evaluator) recordEvents(t *eventTally) {
	var proof []record.Event
	if all := t.violations(); all != nil {
		proof = all[0].Proof
	}
	for _, e := range t.reached() {
		ev.recordInterval(t.Rule, e.GetNode(), e.At, e.At, slices.Contains(proof, e))
	}
}

// endInterval is called when a peer leaves its last known state. If the condition was true in that
// state, it records the interval, which lasts until the time to, or until the peer's process ended
// if that was earlier.
func (s *sampler) endInterval(p *peerState, to time.Duration) {
	if p.lastNonSilent.True && !s.rule.Agree {
		to = min(to, s.evaluator.peers.EndOf(p.lastNonSilent.Peer, p.lastNonSilent.Life))
		s.evaluator.recordInterval(s.rule, p.lastNonSilent.Peer, p.lastNonSilent.Since, max(p.lastNonSilent.Since, to), p.violates)
	}
	p.violates = false
}
