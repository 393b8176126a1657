package machine

import "time"

// This file makes a simulated TCP connection time out as on Linux, when its keep-alive probes or
// its data get no answer. A connection is "cut" while the network drops all its traffic in at least
// one direction. It is "unmapped" if its NAT router has forgotten it. Each socket has at most one
// alarm, an event at the time when it would notice such a problem.

// never is the deadline of a connection that cannot time out.
const never = 1 << 62

// retransmitTimeout is how long Linux tries to deliver the data of a connection.
const retransmitTimeout = 924600 * time.Millisecond

// keepAliveState decides when a connection times out. Keep-alive probes are calculated instead of
// sent, so a healthy connection causes no events.
type keepAliveState struct {
	cut       bool   // whether a fault or a router stops everything in at least one direction
	lastHeard int64  // when the latest data, or answer to a probe, has arrived
	unacked   int64  // when this end first sent something since it was cut; 0 if it has not
	alarm     *event // the event that checks the connection again
}

// updateAllAlarms calls updateAlarm for all connections, after the faults have changed.
func (w *World) updateAllAlarms() {
	for _, s := range w.openSockets() {
		s.updateAlarm()
	}
}

// updateAlarm schedules or cancels the event at which a connection may time out. Call it whenever
// the state of the connection has changed.
func (s *Socket) updateAlarm() {
	w := s.machine.world
	w.cancel(s.alarm)
	s.alarm = nil
	if s.other == nil || s.protocol == Unix || s.connecting || s.closed || s.dead {
		return
	}
	// The other end's router silently drops what it has no mapping for, which is a cut. This end's
	// own router answers with a reset instead; deadline handles that.
	if cut := s.cutByFault() || s.other.unmapped(); cut != s.cut {
		s.cut, s.unacked, s.lastHeard = cut, 0, s.lastProbe()
		if cut && w.transit.Busy(s.sending) {
			s.unacked = w.now
		}
	}
	if at := s.deadline(); at < never {
		s.alarm = w.schedule(max(at, w.now), event{kind: alarm, socket: s})
	}
}

// cutByFault reports whether a fault, or a machine that is unplugged, stops a connection in at
// least one direction.
func (s *Socket) cutByFault() bool {
	w, a, b := s.machine.world, s.local.Addr(), s.remote.Addr()
	return w.cut(a, b, s.channel()) || w.cut(b, a, s.channel())
}

// awaitAck notes that this end has data on its way. If the connection is cut, its retransmission
// timeout begins.
func (s *Socket) awaitAck() {
	if s.cut && s.unacked == 0 {
		s.unacked = s.machine.world.now
		s.updateAlarm()
	}
}

// lastProbe returns when a healthy connection has last received data or the answer to a probe. With
// keep-alive, it assumes that a probe was answered after each idle period.
func (s *Socket) lastProbe() int64 {
	if !s.has(keepAlive) {
		return s.lastHeard
	}
	now := s.machine.world.now
	sinceProbe := (now - s.lastHeard) % s.duration(keepIdle, time.Second)
	return now - sinceProbe
}

func (s *Socket) duration(o option, unit time.Duration) int64 {
	return int64(s.options[o]) * int64(unit)
}

// deadline returns when a connection notices that its other end is out of reach or gone.
func (s *Socket) deadline() int64 {
	idle, interval := s.duration(keepIdle, time.Second), s.duration(keepInterval, time.Second)
	timeout := s.duration(userTimeout, time.Millisecond)
	switch {
	case s.unmapped() && s.has(keepAlive):
		return s.lastProbe() + idle
	case s.unacked != 0 && timeout != 0:
		return s.unacked + timeout
	case s.unacked != 0: // Linux sends no probes while data waits
		return s.unacked + int64(retransmitTimeout)
	case !s.has(keepAlive):
		return never
	// With TCP_USER_TIMEOUT, Linux gives up at the first probe after that timeout.
	case s.cut && timeout != 0:
		probes := max(1, (timeout-idle+interval-1)/interval) // rounded up
		return s.lastHeard + idle + probes*interval
	case s.cut:
		return s.lastHeard + idle + int64(s.options[keepCount])*interval
	// The other end no longer knows the connection, and answers the next probe with a reset.
	case s.other.dead:
		return s.lastProbe() + idle
	}
	return never
}

// onAlarm handles the event that updateAlarm has scheduled.
func (s *Socket) onAlarm() {
	s.alarm = nil
	switch {
	case s.unmapped() && s.has(keepAlive):
		s.passNATOut() // the router rejects a probe
	case !s.cut: // the other end has timed out earlier, and rejects a probe
		s.other.abort() // sends the reset to this end
	case s.deadline() > s.machine.world.now: // data has arrived meanwhile
		s.updateAlarm()
	default:
		s.die(ETIMEDOUT)
		s.other.updateAlarm()
	}
}
