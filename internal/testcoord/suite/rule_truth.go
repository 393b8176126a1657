package suite

import (
	"slices"
	"time"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/testcoord/expect"
	"peerlab.example/peerlab/internal/testcoord/record"
)

// This file records when the conditions of rules were true, and the evidence against a rule.

const (
	// mostTruths limits the truths of a run. Those that break a rule are always kept.
	mostTruths = 20_000
	// aftermath is how long the end of a step or a run waits to see for how long a rule stays broken.
	aftermath = 250 * time.Millisecond
)

// addTruth records that the condition of a rule was true at a peer.
func (c *Coordinator) addTruth(r *boundRule, peer string, from, to time.Duration, breaks bool) {
	if c.truths.Add(1) > mostTruths && !breaks {
		c.opt.Book.Write(record.Change{LeftOut: map[string]uint64{"times at which a rule was true": 1}})
		return
	}
	c.opt.Book.Write(record.Change{Truth: &record.Truth{Line: r.line, Text: r.condition, Peer: peer, From: from, To: to}})
}

// addEventTruths records the events with which the condition of a rule became true.
func (c *Coordinator) addEventTruths(r *boundRule, t *expect.Tally, breaches []expect.Breach) {
	for _, e := range t.Reached() {
		c.addTruth(r, e.GetNode(), e.At, e.At, len(breaches) > 0 && slices.Contains(breaches[0].Proof, e))
	}
}

// endTruth records the known state of a peer if the condition is true in it. The state has lasted
// until the given time, or until the end of its process.
func (s *sampler) endTruth(p *sampled, to time.Duration) {
	if p.known.True && !s.rule.Agree {
		to = min(to, s.c.EndOf(p.known.Peer, p.known.Life))
		s.c.addTruth(s.bound, p.known.Peer, p.known.Since, max(p.known.Since, to), p.breaks)
	}
	p.breaks = false
}

// broken returns the evidence for samples that contradict the rule, and marks their truths.
func (s *sampler) broken(against []expect.Sample, at time.Duration) *record.Evidence {
	for _, one := range against {
		s.peers[one.Peer].breaks = true
	}
	return &record.Evidence{
		Peers:  command.Each(against, func(one expect.Sample) string { return one.Peer }),
		Events: s.c.latestEvents(against, at),
	}
}

// lingers reports whether to go on after a violation, so that the record shows its length.
func (s *sampler) lingers(since time.Duration) bool {
	now := s.c.Now()
	return !s.rule.Agree && now < since+aftermath && len(expect.TrueAt(s.samples())) > s.rule.Most
}
