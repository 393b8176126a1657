package rule

import (
	"slices"
	"time"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/expect"
)

// violationVerdict returns the verdict for samples that contradict the rule, with its evidence.
func (s *sampler) violationVerdict(against []expect.Sample, at time.Duration, message string) record.Verdict {
	for _, one := range against {
		s.peers[one.Peer].violates = true // the report must show this period, even beyond its size limit
	}
	if s.rule.Agree {
		message += firstDifference(against)
	}
	peers := peersOf(against)
	proof := s.evaluator.latestEvents(peers, at)
	violation := record.Violation{Kind: s.rule.kindOf(against), Message: message, At: at, Proof: proof}
	v := record.Violated([]record.Violation{violation})
	v.Evidence, v.Details = &record.Evidence{Peers: peers, Events: proof}, describeAll(s.samples())
	return v
}

// latestEvents returns the last few events that the applications of the first few peers had logged.
func (ev *Evaluator) latestEvents(names []string, until time.Duration) (out []record.Event) {
	const maxPeers, perPeer = 4, 2
	ev.peers.Inspect(names[:min(len(names), maxPeers)], func(p *record.Peer) {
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
