package transit

import (
	"cmp"
	"container/heap"
	"slices"
	"time"
)

// This file updates data in transit when faults change. Model.agenda is the heap of all that is
// scheduled. Data passes the queues of its path by rising rank, and transmission.passed is the last
// rank that it has reached.

// Review applies a change of the paths to the data in transit. A new bandwidth limit applies to the
// data that still waits. When a fault ends, the delays that it has added end too, and the streams
// that it has stalled resume.
func (m *Model) Review(now time.Duration) { m.review(now, func(hostPair) bool { return true }) }

// ReviewHost is a faster Review, for a change that affects only the paths from and to one host.
func (m *Model) ReviewHost(now time.Duration, host string) {
	m.review(now, func(p hostPair) bool { return p.from == host || p.to == host })
}

// review updates the data between the pairs of hosts for which changed returns true. That data is
// in one of three states: in flight across the network, in a bandwidth queue, or in a stream that
// is stalled by a loss. Everything is sorted first, so that the result is deterministic.
func (m *Model) review(now time.Duration, changed func(hostPair) bool) {
	m.now = max(m.now, now)
	affected := func(p *transmission) bool { return changed(p.pair()) }
	// Of each queue, the agenda has only the transmission that is being sent. served collects
	// those. evicted collects the transmissions whose queue no longer applies.
	var served, flights, evicted []*transmission
	for _, p := range m.agenda {
		switch {
		case p.queue != nil && (affected(p) || slices.ContainsFunc(p.queue.waiting, affected)):
			served = append(served, p)
		case p.kind != isTimer && affected(p):
			flights = append(flights, p)
		}
	}
	byOrder := func(a, b *transmission) int { return cmp.Compare(a.order, b.order) }
	slices.SortFunc(served, byOrder)
	slices.SortFunc(flights, byOrder)
	m.reviewFlights(flights)
	for _, p := range served {
		evicted = append(evicted, m.reviewQueue(p.queue)...)
	}
	for _, p := range evicted {
		m.forward(p)
	}
	var stalled []Stream
	for id, hosts := range m.stalled {
		if changed(hosts) {
			stalled = append(stalled, id)
		}
	}
	slices.Sort(stalled)
	for _, id := range stalled {
		m.reviewStream(m.streams[id])
	}
}

// reviewFlights gives each transmission its new path and arrival time. flights must be in the order
// of departure, because segments must stay in order.
func (m *Model) reviewFlights(flights []*transmission) {
	for _, p := range flights {
		if s := m.streams[p.stream]; s != nil {
			s.lastArrival = 0 // inOrder rebuilds it below, from the new arrival times
		}
	}
	for _, p := range flights {
		path := p.load.Path(p.kind == isAck)
		// The hosts must not change, because they are keys of Model.held.
		path.From, path.To = p.path.From, p.path.To
		p.path = path
		switch {
		case p.kind != isPacket:
			p.endDelays()
			p.at = m.inOrder(p)
		case !path.Releases: // on this path, packets keep the delays of healed faults
		case p.endDelays(): // it has removed such a delay
			// A fault that reorders adds a "held" delay: the packet waits to be overtaken, for at
			// most HeldBack. Once it is overtaken, p.held is false, but the delay remains.
			if !slices.ContainsFunc(p.delays, func(d faultDelay) bool { return d.held }) {
				m.unhold(p)
				p.at = max(p.arrivalTime(), m.now)
			} else if p.held {
				p.at = max(p.arrivalTime()+HeldBack, m.now)
			}
		}
	}
	heap.Init(&m.agenda)
}

// endDelays removes the delays of faults that have ended, and reports whether there were any.
func (p *transmission) endDelays() bool {
	var lasting []faultDelay
	faults := slices.Clone(p.path.Faults)
	for _, d := range p.delays {
		if i := slices.Index(faults, d.by); i >= 0 {
			lasting = append(lasting, d)
			faults = slices.Delete(faults, i, i+1) // two faults may be equal
		}
	}
	ended := len(lasting) < len(p.delays)
	p.delays = lasting
	return ended
}

// reviewQueue gives the transmissions in a queue its new bandwidth. It returns those that must take
// other queues.
func (m *Model) reviewQueue(q *queue) (evicted []*transmission) {
	first, rate := q.serving, q.serving.limit.BytesPerSecond
	stays := func(p *transmission) bool {
		if p.reviewLimit() {
			return true
		}
		q.release(p)
		evicted = append(evicted, p)
		return false
	}
	if !stays(first) {
		m.unschedule(first)
		q.serving = nil
	} else if first.limit.BytesPerSecond != rate {
		m.unschedule(first)
		left := (first.at - m.now).Seconds() * float64(rate)
		m.schedule(first, m.now+seconds(left/float64(first.limit.BytesPerSecond)))
	}
	q.waiting = slices.DeleteFunc(q.waiting, func(p *transmission) bool { return !stays(p) })
	m.serve(q)
	return evicted
}

// reviewLimit gives a waiting transmission its new path, and reports whether it stays in its queue.
// If it waits in the queue of a bandwidth fault, and the path now has a different set of queues, it
// starts again just after the uplink, and passes all the new ones.
func (p *transmission) reviewLimit() (stays bool) {
	before := p.path
	p.path = p.load.Path(forwardPath)
	// The hosts must not change, because they are keys of the queue.
	p.path.From, p.path.To = before.From, before.To
	sameRank := func(a, b Queue) bool { return a.rank() == b.rank() }
	inFaultQueue := p.limit.Kind == Limit // p.limit describes the queue in which p waits
	if inFaultQueue && !slices.EqualFunc(before.Queues, p.path.Queues, sameRank) {
		p.passed = Queue{Kind: Uplink}.rank()
		return false
	}
	i := slices.IndexFunc(p.path.Queues, func(q Queue) bool { return sameRank(q, p.limit) })
	if i >= 0 {
		p.limit = p.path.Queues[i]
	}
	return i >= 0
}
