package transit

import (
	"slices"
	"time"
)

// This file models TCP's retransmission timer for a stream, which is one direction of a connection.
// The model sees both ends, so it starts the timer only when no acknowledgement can come any more.
// Such a stream is "stalled". A cut is a fault that drops everything, such as a partition.

// The timeouts of Linux.
const (
	// MinTimeout is the least time that TCP waits for a late acknowledgement (TCP_RTO_MIN).
	MinTimeout = 200 * time.Millisecond
	// FirstTimeout is how long it waits for the answer to the first segment (RFC 6298).
	FirstTimeout = time.Second

	maxTimeout = 2 * time.Minute      // TCP_RTO_MAX
	probeSlack = 2 * time.Millisecond // TCP_TIMEOUT_MIN_US
)

// atLeastOne makes resumeSending send a segment even if the window is full.
const atLeastOne = true

// retransmitState is the state of a stream's retransmission timer.
type retransmitState struct {
	opening bool          // whether the stream is only a SYN or a SYN-ACK
	rtt     time.Duration // the latest round trip; 0 before the first
	// since is the time from which the timer counts: the latest acknowledgement or timeout, or the
	// moment when an idle stream began to send.
	since  time.Duration
	tries  int   // the timeouts since the latest acknowledgement
	probed int   // the segment number of the latest tail loss probe
	lostBy Fault // the cause of its latest loss
	timer  *transmission
}

// SYNTimeout returns how long TCP waits for the answer to a SYN after tries retransmissions.
func SYNTimeout(tries int) time.Duration {
	const linear = 4 // net.ipv4.tcp_syn_linear_timeouts, since Linux 6.5
	return backOff(FirstTimeout, max(tries-linear, 0))
}

// backOff doubles a timeout n times, up to maxTimeout.
func backOff(timeout time.Duration, n int) time.Duration {
	const maxDoublings = 10 // enough to reach maxTimeout, and too few to overflow
	return min(timeout<<min(n, maxDoublings), maxTimeout)
}

// timeout returns the retransmission timeout (RTO), which doubles with each try.
func (r *retransmitState) timeout() time.Duration {
	first := r.rtt + max(MinTimeout, r.rtt) // approximates SRTT + 4*RTTVAR
	if r.opening {
		return SYNTimeout(r.tries)
	}
	return backOff(first, r.tries)
}

// sendsTailProbe reports whether the next timer only sends a tail loss probe (RFC 8985), which is
// sooner.
func (s *stream) sendsTailProbe() bool {
	return len(s.sent) > 1 && s.tries == 0 && s.probed < s.sent[0].number && !s.inRecovery(s.firstUnacked())
}

// requeueUnacked stops waiting for acknowledgements, and queues all that the receiver lacks for
// retransmission.
func (s *stream) requeueUnacked() { s.resolveSent(s.count) }

func (s *stream) receiverMissesData() bool {
	return slices.ContainsFunc(s.sent, func(sent segment) bool { return !s.has(sent.byteRange) })
}

// lossLasts reports whether the cause of the latest loss is still there, on the path or on the
// return path. A loss that no fault has caused can always happen again.
func (s *stream) lossLasts(there, back *Path) bool {
	return s.lostBy == Fault{} || slices.Contains(there.Faults, s.lostBy) || slices.Contains(back.Faults, s.lostBy)
}

// armRetransmitTimer starts the timer of a stream if nothing of it is in transit, so that no
// acknowledgement can come. During a partition, it sets no timer, because a retransmission would be
// lost too, and Model.Review resumes the stream afterwards. If only the return path is cut, a
// retransmission still arrives, so the timer runs while the receiver lacks data.
func (m *Model) armRetransmitTimer(s *stream) {
	if s.inTransit > 0 || len(s.sent) == 0 {
		delete(m.stalled, s.id)
		return
	}
	m.stopTimer(s)
	there, back := s.load.Path(forwardPath), s.load.Path(returnPath)
	m.stalled[s.id] = hostPair{there.From, there.To}
	if !s.lossLasts(&there, &back) {
		s.lostBy = Fault{}
	}
	if there.isCut() || back.isCut() && !s.receiverMissesData() {
		return
	}
	if s.rtt == 0 {
		s.rtt = there.delay() + back.delay() // the round trip that the handshake would have measured
	}
	wait := s.timeout()
	if s.sendsTailProbe() {
		wait = min(wait, 2*s.rtt+probeSlack)
	}
	s.timer = &transmission{kind: isTimer, load: s.load, stream: s.id}
	m.schedule(s.timer, max(s.since+wait, m.now))
}

func (m *Model) stopTimer(s *stream) {
	if s.timer != nil {
		m.unschedule(s.timer)
		s.timer = nil
	}
}

// timeOut handles the expiry of the timer. It sends one segment, to get an acknowledgement. Unless
// that is a tail loss probe, the congestion window shrinks to one segment.
func (m *Model) timeOut(s *stream) {
	s.timer = nil
	// Data that was written meanwhile may still bring an acknowledgement.
	if s.inTransit > 0 {
		return
	}
	last := s.sent[len(s.sent)-1].byteRange
	if s.sendsTailProbe() {
		s.probed = s.count + 1 // the number of the segment that is sent below
	} else {
		if s.tries == 0 && !s.inRecovery(s.firstUnacked()) {
			s.shrink(s.next) // congestion control reacts to the loss
		}
		s.size = 1          // the congestion window, in segments
		s.reno = 0          // CUBIC's estimate of Reno's window; 0 restarts its curve
		s.recovery = s.next // recovery lasts until all bytes sent so far are acknowledged
		s.tries++
		s.requeueUnacked()
	}
	s.since = m.now
	if !s.hasMore() { // with nothing else to send, repeat the last segment
		s.toRetransmit = append(s.toRetransmit, last)
	}
	m.resumeSending(s, atLeastOne)
}

// reviewStream lets a stalled stream go on at once if the fault that has stopped it is over. Linux
// would wait for its timer, for up to as long again as the fault has lasted.
func (m *Model) reviewStream(s *stream) {
	there, back := s.load.Path(forwardPath), s.load.Path(returnPath)
	if s.lossLasts(&there, &back) {
		if s.timer == nil { // a cut may have ended
			m.armRetransmitTimer(s)
		}
		return
	}
	m.stopTimer(s)
	s.requeueUnacked()
	s.size, s.tries = max(s.size, initialWindow), 0
	m.resumeSending(s, atLeastOne)
}
