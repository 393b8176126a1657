package transit

import (
	"maps"
	"slices"
	"time"
)

// This file sends and acknowledges the segments of a stream. tcp_window.go has the congestion
// control, and tcp_timer.go the retransmission timer.
//
// The model sees both ends at once, so it needs far less than a TCP stack. An acknowledgement names
// the segment that has caused it. The sender then knows the fate of all earlier ones, as with SACK
// and RACK (RFC 8985). A timer runs only if no acknowledgement can come, so none expires too early.

const (
	// MSS is how many bytes of a stream fit into one packet over Ethernet.
	MSS = 1448
	// burst is the most bytes that travel together, if no packet can be lost.
	burst = 10 * MSS
	// quickAcks is how many segments a receiver answers one by one at first (TCP_MAX_QUICKACKS).
	quickAcks = 16
	// localWindow is the fixed window on a Path that is Local, which has no congestion control.
	localWindow = 256 << 10
)

// Stream identifies one direction of a connection. The value 0 is never used. Methods ignore a
// closed stream.
type Stream int

// stream is the state of both ends of one direction of a connection. Its sequence numbers begin at
// 0. As in TCP, the FIN counts as one more byte.
type stream struct {
	id   Stream
	load Load // the caller's handle for the stream, which provides its paths

	written, next int           // how many bytes were written, and the first that was never sent
	ends          bool          // whether a FIN follows the written bytes
	count         int           // the segments that were sent so far
	sent          []segment     // sent and not acknowledged, the oldest first
	unackedBytes  int           // their bytes
	toRetransmit  []byteRange   // lost, and to be sent again
	inTransit     int           // how many of its segments and acknowledgements are on their way
	lastArrival   time.Duration // when its latest segment arrives; no later one may overtake it
	congestionWindow
	retransmitState

	arrived    int         // the receiver has all bytes before this one
	outOfOrder map[int]int // the start and end of each range that it has beyond a gap
	owesAck    bool        // whether it has left the latest segment unanswered
}

// byteRange is a range of the bytes of a stream.
type byteRange struct{ from, to int }

// segment is one transmission of a byte range. A retransmission is a new segment, with a new
// number.
type segment struct {
	byteRange
	number int
	sentAt time.Duration
}

// Open begins a stream.
func (m *Model) Open(l Load) Stream {
	m.lastStream++
	m.streams[m.lastStream] = &stream{id: m.lastStream, load: l, congestionWindow: newWindow()}
	return m.lastStream
}

// OpenHandshake sends a SYN or a SYN-ACK. It is modelled as a stream without data, which uses
// SYNTimeout for its retransmissions.
func (m *Model) OpenHandshake(now time.Duration, l Load) Stream {
	id := m.Open(l)
	m.streams[id].opening = true
	m.End(now, id)
	return id
}

// Write adds n bytes to a stream. They leave with the next Flush.
func (m *Model) Write(id Stream, n int) {
	if s := m.streams[id]; s != nil && !s.ends {
		s.written += n
	}
}

// Flush sends as much of a stream as its window allows. The rest follows by itself.
func (m *Model) Flush(now time.Duration, id Stream) {
	if s := m.streams[id]; s != nil {
		m.now = max(m.now, now)
		m.sendSegments(s, false)
	}
}

// End sends the end of a stream behind its bytes.
func (m *Model) End(now time.Duration, id Stream) {
	if s := m.streams[id]; s != nil {
		s.ends = true
		m.Flush(now, id)
	}
}

// Close forgets a stream. Nothing more of it arrives.
func (m *Model) Close(id Stream) {
	if s := m.streams[id]; s != nil {
		m.stopTimer(s)
		delete(m.streams, id)
		delete(m.stalled, id)
	}
}

// IsOpen reports whether a stream has begun, and is not closed.
func (m *Model) IsOpen(id Stream) bool { return m.streams[id] != nil }

// Unsent returns how many bytes of a stream wait for its window.
func (m *Model) Unsent(id Stream) int {
	if s := m.streams[id]; s != nil {
		return max(0, s.written-s.next)
	}
	return 0
}

// Busy reports whether a stream has something that is not acknowledged.
func (m *Model) Busy(id Stream) bool {
	s := m.streams[id]
	return s != nil && (len(s.sent)+len(s.toRetransmit) > 0 || s.next < s.written)
}

// Streams returns the loads of all streams, the oldest first.
func (m *Model) Streams() (all []Load) {
	for _, id := range slices.Sorted(maps.Keys(m.streams)) {
		all = append(all, m.streams[id].load)
	}
	return all
}

// sendSegments sends segments while the window has room. With force, it sends the first one in any
// case.
func (m *Model) sendSegments(s *stream, force bool) {
	if !s.hasMore() {
		return
	}
	path := s.load.Path(forwardPath)
	if len(s.sent) == 0 {
		s.decayAfterIdle(m.now-s.since, s.timeout())
		s.since = m.now // the retransmission timer counts from here
	}
	maxSize := segmentSize(&path)
	for s.hasMore() {
		room := s.room(s.unackedBytes)
		if path.Local {
			room = localWindow - s.unackedBytes
		}
		wholePackets := max(MSS, room-room%MSS) // room in bytes, rounded down, but at least one packet
		next := s.nextSpan(min(maxSize, wholePackets))
		fits := next.to-next.from <= room
		if !fits && len(s.sent) > 0 && !force {
			return
		}
		if len(s.toRetransmit) > 0 {
			s.toRetransmit = s.toRetransmit[1:]
		} else {
			s.next = next.to
		}
		m.transmit(s, next, path)
		force = false
	}
}

func (s *stream) hasMore() bool {
	owesFIN := s.ends && s.next == s.written
	return len(s.toRetransmit) > 0 || s.next < s.written || owesFIN
}

// nextSpan returns the bytes to send next: a lost range, or else at most n new bytes, or else the
// FIN.
func (s *stream) nextSpan(n int) byteRange {
	if len(s.toRetransmit) > 0 {
		return s.toRetransmit[0]
	}
	return byteRange{s.next, s.next + max(1, min(n, s.written-s.next))}
}

// segmentSize returns how many bytes travel together. As with Linux's segmentation offload, they
// take about a millisecond of the slowest queue.
func segmentSize(p *Path) int {
	// Lost is a probability. If packets can be lost, each must travel alone.
	if p.Base.Lost > 0 || slices.ContainsFunc(p.Faults, func(f Fault) bool { return f.Lost > 0 }) {
		return MSS
	}
	size := int64(burst)
	for _, q := range p.Queues {
		size = min(size, q.BytesPerSecond/1000)
	}
	return int(max(MSS, size-size%MSS))
}

func (m *Model) transmit(s *stream, span byteRange, path Path) {
	s.count++
	sent := segment{span, s.count, m.now}
	s.sent = append(s.sent, sent)
	s.unackedBytes += span.to - span.from
	s.used = s.unackedBytes // tells congestion control how much of its window is in use
	s.inTransit++
	delete(m.stalled, s.id) // an acknowledgement can come again
	size := min(span.to, s.written) - span.from
	packets, _ := SegmentBytes(size)
	m.forward(&transmission{kind: isSegment, load: s.load, path: path, stream: s.id, segment: sent, size: size, packets: packets})
}

// has reports whether the receiver has a byte range.
func (s *stream) has(span byteRange) bool {
	return span.from < s.arrived || s.outOfOrder[span.from] != 0
}

// receive handles the arrival of a segment.
func (m *Model) receive(s *stream, p *transmission) {
	before := s.arrived
	if got := p.segment; got.from == s.arrived {
		s.arrived = got.to
	} else if got.from > s.arrived {
		if s.outOfOrder == nil {
			s.outOfOrder = map[int]int{}
		}
		s.outOfOrder[got.from] = got.to
	}
	for to := s.outOfOrder[s.arrived]; to != 0; to = s.outOfOrder[s.arrived] {
		delete(s.outOfOrder, s.arrived)
		s.arrived = to
	}
	if n := min(s.arrived, s.written) - before; n > 0 {
		m.report(Event{Load: s.load, What: Arrived, Bytes: n})
	}
	if s.arrived > s.written { // the extra byte is the FIN
		m.report(Event{Load: s.load, What: Ended})
		m.Close(s.id)
		return
	}
	s.owesAck = s.delaysAck(p.segment, before)
	if s.owesAck {
		s.inTransit--
		m.armRetransmitTimer(s)
		return
	}
	ack := &transmission{kind: isAck, load: s.load, path: s.load.Path(returnPath), stream: s.id, segment: p.segment}
	ack.packets = (p.packets + 1) / 2 // Linux answers each second packet of a burst
	ack.waited = p.waited             // the segment's time in queues, for congestion control
	m.forward(ack)
}

// delaysAck reports whether the receiver delays its acknowledgement until the next segment arrives.
// After the first quickAcks segments, Linux acknowledges only every second full segment, unless
// there is a gap. So under loss, a small window often gets no acknowledgement at all. got is the
// segment that has just arrived, and before is the value that s.arrived had until then.
func (s *stream) delaysAck(got segment, before int) bool {
	inOrder := got.byteRange == byteRange{before, s.arrived} && len(s.outOfOrder) == 0
	isFull := got.to-got.from == MSS
	pastQuickAcks := before >= quickAcks*MSS
	moreFollow := got.number < s.count
	return inOrder && isFull && pastQuickAcks && moreFollow && !s.owesAck
}

// acknowledge handles the arrival of an acknowledgement.
func (m *Model) acknowledge(s *stream, ack *transmission) {
	s.inTransit--
	delivered, lost := s.resolveSent(ack.segment.number)
	if delivered+lost > 0 {
		s.rtt = m.now - ack.segment.sentAt
		s.since, s.tries = m.now, 0
		m.stopTimer(s)
	}
	entersRecovery := lost > 0 && !s.inRecovery(s.firstUnacked())
	if entersRecovery {
		s.shrink(s.next)
	} else {
		s.grow(m.now, delivered, s.firstUnacked(), s.rtt, ack.waited)
	}
	m.resumeSending(s, entersRecovery)
}

// resolveSent removes the segments up to a number from s.sent. It queues the lost ones for
// retransmission, and returns the bytes that were delivered and lost.
func (s *stream) resolveSent(number int) (delivered, lost int) {
	for len(s.sent) > 0 && s.sent[0].number <= number {
		span := s.sent[0].byteRange
		size := span.to - span.from
		s.sent, s.unackedBytes = s.sent[1:], s.unackedBytes-size
		if s.has(span) {
			delivered += size
			continue
		}
		lost += size
		if !slices.Contains(s.toRetransmit, span) {
			s.toRetransmit = append(s.toRetransmit, span)
		}
	}
	return delivered, lost
}

// firstUnacked returns the first byte that is not acknowledged (SND.UNA).
func (s *stream) firstUnacked() int {
	if len(s.sent) > 0 {
		return min(s.arrived, s.sent[0].from)
	}
	return s.arrived
}

// resumeSending sends what the window allows, or with force at least one segment. If it has sent
// bytes for the first time, it reports Drained, even if more still wait.
func (m *Model) resumeSending(s *stream, force bool) {
	before := s.next
	m.sendSegments(s, force)
	if s.next > before {
		m.report(Event{Load: s.load, What: Drained})
	}
	m.armRetransmitTimer(s)
}
