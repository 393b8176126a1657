package report

import (
	"slices"

	"peerlab.example/peerlab/internal/record"
)

// A "retry" step of a test suite polls a peer with one command until it succeeds. This file merges
// such attempts, so that the report's timeline shows one operation instead of hundreds.

// foldedPoll is a command that a peer ran one or more times in a row. It has the start of the first
// attempt, and the result of the last.
type foldedPoll struct {
	record.Operation
	times int
}

func (p foldedPoll) operation() pageOperation {
	op := operationOf(p.Operation)
	if p.times > 1 {
		op.Times = p.times
	}
	return op
}

// foldPolls merges consecutive attempts of a "retry" step at a peer, as long as they have the same
// error or none. It does not compare their results, which may contain a clock.
func foldPolls(r *record.Run) (polls []foldedPoll) {
	retries := slices.DeleteFunc(slices.Clone(r.Steps), func(s record.Step) bool { return s.Kind != record.RetryStep })
	// o repeats p if both are the same finished command with the same error, neither belongs to a
	// generated workload, and both began during the same "retry" step.
	repeats := func(p foldedPoll, o record.Operation) bool {
		during := func(s record.Step) bool { return s.Start <= p.Start && o.Start <= s.Start+s.Duration }
		return o.Workload == 0 && p.Workload == 0 && o.Line == p.Line && o.Err == p.Err && p.End > 0 && o.End > 0 &&
			slices.ContainsFunc(retries, during)
	}
	latest := map[string]int{} // the index of each peer's poll
	for _, o := range r.Operations {
		if i, ok := latest[o.Peer]; ok && repeats(polls[i], o) {
			o.Start = polls[i].Start
			polls[i] = foldedPoll{o, polls[i].times + 1}
			continue
		}
		latest[o.Peer] = len(polls)
		polls = append(polls, foldedPoll{o, 1})
	}
	return polls
}
