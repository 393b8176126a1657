package rule

import (
	"slices"
	"time"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/expect"
)

// This file records when the conditions of rules were true, and the evidence against a rule.

const (
	// mostTruths limits the truths of a run. Those that break a rule are always kept.
	mostTruths = 20_000
	// aftermath is how long the end of a step or a run waits to see for how long a rule stays broken.
	aftermath = 250 * time.Millisecond
)

// addTruth records that the condition of a rule was true at a peer.
func (j *Judge) addTruth(r *Rule, peer string, from, to time.Duration, breaks bool) {
	if j.truths.Add(1) > mostTruths && !breaks {
		j.book.Write(record.Change{LeftOut: map[string]uint64{"times at which a rule was true": 1}})
		return
	}
	j.book.Write(record.Change{Truth: &record.Truth{Line: r.Line, Text: r.Condition, Peer: peer, From: from, To: to}})
}

// addEventTruths records the events with which the condition of a rule became true.
func (j *Judge) addEventTruths(t *tally) {
	var proof []record.Event
	if all := t.breaches(); all != nil {
		proof = all[0].Proof
	}
	for _, e := range t.reached() {
		j.addTruth(t.Rule, e.GetNode(), e.At, e.At, slices.Contains(proof, e))
	}
}

// endTruth records the known state of a peer if the condition is true in it. The state has lasted
// until the given time, or until the end of its process.
func (s *sampler) endTruth(p *sampled, to time.Duration) {
	if p.known.True && !s.rule.Agree {
		to = min(to, s.judge.peers.EndOf(p.known.Peer, p.known.Life))
		s.judge.addTruth(s.rule, p.known.Peer, p.known.Since, max(p.known.Since, to), p.breaks)
	}
	p.breaks = false
}

// broken returns the verdict for samples that contradict the rule, and marks their truths.
func (s *sampler) broken(against []expect.Sample, at time.Duration) record.Verdict {
	for _, one := range against {
		s.peers[one.Peer].breaks = true
	}
	peers := peersOf(against)
	proof := s.judge.latestEvents(peers, at)
	v := record.Violated([]record.Violation{{Message: s.rule.describe(against, at), At: at, Proof: proof}})
	v.Evidence, v.Details = &record.Evidence{Peers: peers, Events: proof}, describeAll(s.samples())
	return v
}

// latestEvents returns what the applications of some peers had logged last.
func (j *Judge) latestEvents(names []string, until time.Duration) (out []record.Event) {
	const peers, perPeer = 4, 2
	j.peers.Inspect(names[:min(len(names), peers)], func(p *record.Peer) {
		most := len(out) + perPeer
		for _, e := range slices.Backward(p.Events) {
			if len(out) < most && e.At <= until && e.GetCustom() != nil {
				out = slices.Insert(out, 0, e)
			}
		}
	})
	slices.SortStableFunc(out, byTime)
	return out
}
