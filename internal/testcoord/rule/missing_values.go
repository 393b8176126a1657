package rule

import (
	"slices"

	"peerlab.example/peerlab/internal/testcoord/expect"
)

// This file finds the running peers that owe a real value at the end of a rule. See expect.NoteValueless.

// valueless returns the latest samples of the running peers that have no real value.
func (s *sampler) valueless() []expect.Sample {
	return filter(s.samples(), func(got expect.Sample) bool {
		return !got.IsReal() && got.Presence != expect.Absent && s.evaluator.isRunning(got.Peer)
	})
}

// UnexcusedMissing returns those samples without a value whose peers run, and have no active fault as an excuse.
// asked are all peers of the check.
func (j *Evaluator) UnexcusedMissing(lacking []expect.Sample, asked []string) []expect.Sample {
	return j.unexcused(filter(lacking, func(s expect.Sample) bool { return j.isRunning(s.Peer) }), asked)
}

// unexcused returns those samples of a check for whose lack of a value no active fault is an excuse.
func (j *Evaluator) unexcused(lacking []expect.Sample, peers []string) []expect.Sample {
	if len(lacking) == 0 { // explaining is costly with many peers
		return nil
	}
	excuses := j.silenceExplainer(j.book.ActiveFaults(j.peers.Now()).WithoutDeaths(), peers)
	return filter(lacking, func(s expect.Sample) bool { return !excuses(s.Peer) })
}

// missingValues returns the peers that owe a value to a rule that has become true. No fault excuses a peer that the
// result rests on.
func (s *sampler) missingValues() []expect.Sample {
	needed := func(got expect.Sample) bool { return s.rule.Agree || got.True }
	lacking := filter(s.valueless(), func(got expect.Sample) bool {
		return s.evaluator.Strict || s.peers[got.Peer].heardIn > 0 // else the rule has not waited for its answer
	})
	return slices.Concat(filter(lacking, needed), s.evaluator.unexcused(slices.DeleteFunc(lacking, needed), s.rule.Peers))
}

// awaitsValues notes which peers owe a value to a rule that has become true, and reports whether to wait for them.
func (s *sampler) awaitsValues() bool {
	s.rule.missingValues = s.missingValues()
	return s.evaluator.Strict && len(s.rule.missingValues) > 0
}

// missingValues returns the peers that owe a value at the end of a rule that must stay true.
func (h *stateInvariant) missingValues() []expect.Sample {
	return h.evaluator.unexcused(h.valueless(), h.rule.Peers)
}
