package rule

import (
	"slices"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/expect"
)

// This file finds the running peers that should have given a real value by the end of a rule, but
// have not. An error and an empty, null or incomplete answer are no real values. Such peers cause a
// warning, or a failure in a strict suite, unless an active fault excuses them.

// valueless returns the latest samples of the running peers that have no real value.
func (s *sampler) valueless() []expect.Sample {
	return filter(s.samples(), func(got expect.Sample) bool {
		return !got.IsReal() && got.Presence != expect.Absent && s.evaluator.isRunning(got.Peer)
	})
}

// UnexcusedMissing filters samples without a value. It keeps those whose peer is running and is not
// affected by an active fault. asked lists all peers of the check.
func (ev *Evaluator) UnexcusedMissing(lacking []expect.Sample, asked []string) []expect.Sample {
	return ev.unexcused(filter(lacking, func(s expect.Sample) bool { return ev.isRunning(s.Peer) }), asked)
}

// unexcused returns the samples whose missing value no active fault explains.
func (ev *Evaluator) unexcused(lacking []expect.Sample, peers []string) []expect.Sample {
	if len(lacking) == 0 { // analyzing the faults is costly with many peers
		return nil
	}
	excuses := ev.silenceExplainer(ev.book.ActiveFaults(ev.peers.Now()).WithoutDeaths(), peers)
	return filter(lacking, func(s expect.Sample) bool { return !excuses(s.Peer) })
}

// missingValues returns the peers that have given no value to a rule that has become true. Faults
// excuse a peer only if the result does not depend on it.
func (s *sampler) missingValues() []expect.Sample {
	needed := func(got expect.Sample) bool { return s.rule.Agree || got.True }
	lacking := filter(s.valueless(), func(got expect.Sample) bool {
		return s.evaluator.Strict || s.peers[got.Peer].heardInRound > 0 // otherwise the rule passed before its first answer
	})
	return slices.Concat(filter(lacking, needed), s.evaluator.unexcused(slices.DeleteFunc(lacking, needed), s.rule.Peers))
}

// noteMissingValues records which peers owe a value at the end of the rule, and which are excused.
func (s *sampler) noteMissingValues(missing []expect.Sample) {
	ev, r := s.evaluator, s.rule
	r.missingValues, r.excused = missing, ""
	if others := phrase.Without(peersOf(s.valueless()), peersOf(missing)); len(others) > 0 {
		active := ev.book.ActiveFaults(ev.peers.Now()).WithoutDeaths()
		r.excused = record.DescribeExcused(others, active.Explainer(ev.silenceAmong(r.Peers)))
	}
}

// awaitsValues records which peers have given no value to a rule that has become true, and reports
// whether to wait for them.
func (s *sampler) awaitsValues() bool {
	s.noteMissingValues(s.missingValues())
	return s.evaluator.Strict && len(s.rule.missingValues) > 0
}

// missingValues returns the running peers that have no value and no excuse at the end of the rule.
func (h *stateInvariant) missingValues() []expect.Sample {
	return h.evaluator.unexcused(h.valueless(), h.rule.Peers)
}
