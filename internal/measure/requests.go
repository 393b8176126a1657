package measure

import (
	"time"

	"peerlab.example/peerlab/internal/record"
)

// When durations are measured from "start" events to "end" events, some starts have no end. This
// file decides which of these are failed requests, and so get a sample with the value Never (an
// infinite delay). The others are excused, or are not yet overdue.

// Requests says when a start without an end counts as Never. That applies only if starts and ends
// pair by their IDs at the same peer. With the zero value, it never does.
type Requests struct {
	Run *record.Run
	// Ended reports whether an event of another kind has ended a request.
	Ended func(start Mark) bool
	// Bound is the duration with which the suite compares the measure, or 0. A request gets at
	// least that long. Until is when that check began: it does not wait for later requests.
	Bound, Until time.Duration
}

const withoutEnd = "starts without an end"

// requestOf returns a key that is the same for a start and its retries. It includes the number of
// the process (Life), because a restarted peer may use an ID again.
func requestOf(start Mark) Mark { return Mark{Peer: start.Peer, Text: start.Text, Life: start.Life} }

// unanswered returns the first start of each request that has not got an end.
func (p *pairing) unanswered() (open []Mark) {
	arrived := map[string]bool{} // the IDs that have ended at any peer, or count as lost
	for _, v := range p.Lost {
		arrived[v.Key] = true
	}
	if p.crossPeer {
		for request := range p.requestEnds {
			arrived[request.Text] = true
		}
	}
	chosen, seen := setOf(p.Peers), map[Mark]bool{}
	for _, start := range withText(since(p.starts, p.Since)) {
		request := requestOf(start)
		to, has := p.requestEnds[request]
		answered := arrived[start.Text] || has && start.At <= to+record.Skew
		if !answered && (p.crossPeer || chosen[start.Peer]) && !seen[request] {
			open, seen[request] = append(open, start), true
		}
	}
	return open
}

// markOverdue adds a sample with the value Never for each open request that is overdue. It returns
// when the other open requests will be overdue, or 0.
func (p *pairing) markOverdue(open []Mark, owed Requests) (due time.Duration) {
	if p.crossPeer || owed.Run == nil || len(open) == 0 {
		p.leftOut.Add(withoutEnd, len(open))
		return 0
	}
	// A request is overdue after one second, the bound, or twice the longest duration so far,
	// whichever is longest. The last matters because a bound for the mean or the median says
	// nothing about the slowest request.
	patience := max(time.Second, owed.Bound)
	for _, s := range p.samples {
		patience = max(patience, 2*(s.To-s.From))
	}
	lives, excused := livesOf(owed.Run), len(open)
	for _, start := range open {
		// A request is excused unless its process stayed up until the limit.
		processes, limit := lives[start.Peer], start.At+patience
		switch {
		case start.Life >= len(processes) || owed.Ended(start):
		case processes[start.Life].UpDuring(start.At, limit):
			p.samples = append(p.samples, neverEnded(start, start.Peer, limit))
			excused--
		case !processes[start.Life].Ended() && start.At <= owed.Until && limit > owed.Run.Duration:
			due = limit
		}
	}
	p.leftOut.Add(withoutEnd, excused)
	return due
}

// neverEnded returns the sample of a start that had no end at a peer by a deadline.
func neverEnded(start Mark, peer string, deadline time.Duration) record.Sample {
	return record.Sample{Peer: peer, Key: start.Text, From: start.At, To: deadline, Value: record.Never}
}
