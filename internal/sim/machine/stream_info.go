package machine

import (
	"net/netip"
	"time"
)

// StreamState is a state of TCP, with its number on Linux.
type StreamState uint8

// The states that a program can see.
const (
	Established StreamState = 1
	SynSent     StreamState = 2
	FinWait2    StreamState = 5
	Closed      StreamState = 7
	CloseWait   StreamState = 8
	LastAck     StreamState = 9
	Listening   StreamState = 10
)

// StreamInfo describes a connection or a listener.
type StreamInfo struct {
	State StreamState
	// RoundTrip is the mean latency of both directions, without the time in queues.
	RoundTrip time.Duration
	// Unacked is the number of written bytes that have not arrived. Unsent of them have not left yet.
	Unacked, Unsent int
	// Waiting is the number of connections that a listener has not accepted.
	Waiting, Backlog int
}

// Info describes a TCP or Unix socket.
func (s *Socket) Info() StreamInfo {
	info := StreamInfo{
		State: s.state(), Unacked: len(s.out), Unsent: s.unsent(),
		Waiting: len(s.waiting), Backlog: s.backlog,
	}
	if s.other != nil && s.protocol != Unix {
		info.RoundTrip = s.latency(s.local, s.remote) + s.latency(s.remote, s.local)
	}
	return info
}

func (s *Socket) state() StreamState {
	switch {
	case s.listens:
		return Listening
	case s.connecting:
		return SynSent
	// s.eof means that the other end sends no more, and s.ended that this end sends no more. s.dead
	// means that the connection was reset or has timed out.
	case s.other == nil || s.dead || s.eof && s.ended && !s.sendsEnd:
		return Closed
	case s.eof && s.ended: // its FIN has not arrived yet
		return LastAck
	case s.eof:
		return CloseWait
	case s.ended:
		return FinWait2
	}
	return Established
}

func (s *Socket) latency(from, to netip.AddrPort) time.Duration {
	path := s.machine.world.path(from.Addr(), to.Addr(), s.channel())
	sum := path.Base.Delay
	for _, f := range path.Faults {
		sum += f.Delay
	}
	return sum
}

// PeerPID returns the ID of the process at the other end of a Unix socket, or 0.
func (s *Socket) PeerPID() int32 {
	if s.protocol != Unix || s.other == nil {
		return 0
	}
	return s.other.process.PID()
}

// User returns the effective user of the process that has the socket open.
func (s *Socket) User() uint32 {
	if s.process == nil {
		return s.machine.Disk.user
	}
	return s.process.Credentials().User.Effective
}
