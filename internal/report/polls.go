package report

import (
	"slices"

	"peerlab.example/peerlab/internal/record"
)

// foldedPoll is a command that a peer ran one or more times in a row. It has the first start, and the last result.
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

// foldPolls joins the attempts of a retry at a peer, as long as they end with the same error or none. Their
// answers may differ, because they may have a clock in them.
func foldPolls(r *record.Run) (polls []foldedPoll) {
	retries := slices.DeleteFunc(slices.Clone(r.Steps), func(s record.Step) bool { return s.Kind != record.RetryStep })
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
