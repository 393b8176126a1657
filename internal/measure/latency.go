package measure

import (
	"cmp"
	"slices"
	"time"

	"peerlab.example/peerlab/internal/record"
)

// This file measures the time from "start" events to "end" events, such as from a request to its
// reply, if the suite says where or how soon each start must end. A Mark is one such event, and its
// Text is its ID. An end that is overdue gives a sample with the value Never, an infinite delay. If
// the event is a message, Mark.Remote is its other peer. The end must occur there, unless Due is
// AtOrigin.

// Latency describes one such measurement.
type Latency struct {
	Scope // the peers whose values count, the warm-up, and the messages known to be lost
	// Within is the time in which each start must get its end. If it is 0, a missing end does not
	// count as Never.
	Within time.Duration
	// Due is a place, not a time. It says where each start must end: at its own peer (AtOrigin), or
	// at all others (AtOthers). It is "" if an end at any peer is enough.
	Due Due
	// SameID is set if each end is known to have the ID of its start. Otherwise, Take guesses that
	// from the events.
	SameID bool
	// Until is when the suite began to check the measure. That check waits for the ends of earlier
	// starts, but not for those of later ones.
	Until time.Duration
}

// Take returns the durations of a run so far. The texts of the marks are their IDs.
func (l Latency) Take(run *record.Run, starts, ends []Mark) Measurement {
	l.SameID = l.SameID || shareIDs(group(starts, textOf), ends)
	q := endQueues{Latency: l, now: run.Duration, lives: livesOf(run), chosen: setOf(l.Peers)}
	q.starts, q.ends = group(starts, l.queueOf), group(ends, l.queueOf)
	openUntil := map[Mark]time.Duration{} // until then, a start with the same ID is a retry
	for _, start := range starts {
		// A request is identified by its start without the time.
		request := start
		request.At = 0
		isRetry := l.SameID && start.Text != "" && start.At < openUntil[request]
		if !isRetry {
			openUntil[request] = q.matchStart(start)
		}
	}
	m := l.measureOf(q.samples)
	// Lost messages have no end either, but measureOf has added a sample for each.
	m.LeftOut.Add(withoutEnd, max(0, q.uncountedMisses-len(l.Lost)))
	if m.Count == 0 {
		m.Why = cmp.Or(l.whyNoStartEvent(starts), l.whyNoEnd(group(ends, peerOf)))
	}
	// Later events can be measured separately if each start has its result, at its own peer.
	closed := l.Due == AtOrigin && l.SameID && q.uncountedMisses == 0
	return Measurement{Parts: []record.Measure{m}, Due: q.waitUntil, Closed: closed}
}

// queueOf returns the queue of a mark. The starts and ends of one queue pair in order.
func (l Latency) queueOf(m Mark) peerKey {
	switch {
	case l.SameID:
		return peerKeyOf(m)
	case l.Due == AtOrigin: // a reply comes from the peer that was asked, so its name serves as the key
		return peerKey{peer: m.Peer, key: m.Remote}
	}
	return peerKey{peer: m.Peer}
}

// endQueues is the state of Latency.Take.
type endQueues struct {
	Latency
	// now is the time of the run so far. waitUntil is the last deadline for which the check must
	// still wait.
	now, waitUntil time.Duration
	// lives says when each peer was up. chosen has the peers whose values count.
	lives           livesByPeer
	chosen          map[string]bool
	starts, ends    map[peerKey][]Mark // ends has only those that are still unused
	samples         []record.Sample
	uncountedMisses int // the number of missing ends that are excused, or not due yet
}

// matchStart adds the samples of a start. It returns the time of its last end, or its deadline if
// one is missing.
func (q *endQueues) matchStart(start Mark) (last time.Duration) {
	// eachOwes is set if each of the peers must have an end. Otherwise one end is enough.
	eachOwes := q.Due != "" || start.Remote != ""
	answered := false
	for _, name := range q.endPeers(start) {
		if end, ok := q.takeEnd(start, name); ok {
			sample := record.DurationSample(name, min(start.At, end.At), end.At)
			sample.Key = start.Text
			q.samples = append(q.samples, sample)
			last = max(last, end.At)
			answered = true
		} else if eachOwes {
			last = q.miss(start, name)
		}
	}
	switch {
	case eachOwes || answered:
		return last
	case q.chosen[start.Peer]:
		return q.miss(start, start.Peer)
	}
	return q.miss(start, q.Peers...)
}

// endPeers returns the peers at which a start can end.
func (q *endQueues) endPeers(start Mark) []string {
	only := start.Remote
	if q.Due == AtOrigin {
		only = start.Peer
	}
	switch {
	case q.chosen[only]:
		return []string{only}
	case only != "":
		return nil
	}
	return slices.DeleteFunc(slices.Clone(q.Peers), func(name string) bool {
		if q.Due == AtOthers {
			return name == start.Peer
		}
		// A peer keeps its ends for its own starts, since all peers may use the same IDs.
		return name != start.Peer && len(q.starts[peerKey{name, q.queueOf(start).key}]) > 0
	})
}

// takeEnd removes and returns the first end at a peer that is in time for a start.
func (q *endQueues) takeEnd(start Mark, peer string) (end Mark, ok bool) {
	queue, skew := peerKey{peer, q.queueOf(start).key}, record.Skew
	if peer == start.Peer {
		skew = 0
	} else if q.SameID {
		skew = maxLineSkew // the ID rules out a mix-up, so allow for the inexact times of log lines
	}
	ends := since(q.ends[queue], start.At-skew)
	if len(ends) == 0 || q.Within > 0 && ends[0].At > start.At+q.Within {
		return end, false
	}
	end = ends[0]
	// If the peer has restarted since the start, and the new process has a start of its own, the
	// end belongs to that.
	if end.restartedSince(start) {
		candidates := dropStaleStarts(since(q.starts[queue], start.At), end)
		if candidates[0].Life > start.Life { // the queue has start itself, so there is a candidate
			return end, false
		}
	}
	q.ends[queue] = ends[1:]
	return end, true
}

// miss handles a start without an end, and returns its deadline. If the deadline has passed, and
// one of the peers has stayed up until then, it adds a sample with the value Never.
func (q *endQueues) miss(start Mark, peers ...string) (deadline time.Duration) {
	deadline = start.At + q.Within
	up := slices.IndexFunc(peers, func(name string) bool {
		return q.lives.upThroughout(name, start.At, min(deadline, q.now))
	})
	switch {
	// The start belongs to the warm-up, and does not count.
	case start.At < q.Since:
	case q.Within == 0 || up < 0:
		q.uncountedMisses++
	case deadline <= q.now:
		q.samples = append(q.samples, neverEnded(start, peers[up], deadline))
	default:
		q.uncountedMisses++
		if start.At <= q.Until {
			q.waitUntil = deadline
		}
	}
	return deadline
}
