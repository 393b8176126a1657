package machine

import (
	"net/netip"
	"slices"
)

// This file simulates Unix sockets, which the names here call local. They do not use the network.
// As on Linux, a connection or a message has arrived when its call returns. They reuse the table of
// ports: the engine, which runs the program, maps each socket path to an IP address and a port.

// LocalType is the type of a Unix socket, with its number on Linux.
type LocalType uint8

// The types.
const (
	LocalStream    LocalType = 1
	LocalDatagrams LocalType = 2
	LocalSequenced LocalType = 5 // a connection that keeps its messages apart
)

// localState is the part of a socket that only the protocol Unix uses.
type localState struct {
	localType LocalType
	// messages marks the boundaries of the messages in the socket's buffer of received bytes.
	messages []Message
}

// Message describes some bytes in a Unix socket.
type Message struct {
	Size   int
	PID    int32  // of the sender
	Sender string // the name of the sending socket, as the engine gives it
	Passed []Passed
}

// Passed is a descriptor in a message, with what the engine knows about it.
type Passed struct {
	Description
	State any
}

// NewLocalSocket opens a Unix socket without an address.
func (p *Process) NewLocalSocket(t LocalType) int32 { return p.open(p.Machine.newLocalSocket(t)) }

func (m *Machine) newLocalSocket(t LocalType) *Socket {
	return &Socket{machine: m, protocol: Unix, options: initialOptions(), localState: localState{localType: t}}
}

// LocalType returns 0 for other protocols than Unix.
func (s *Socket) LocalType() LocalType { return s.localType }

// SocketPair opens two Unix sockets that are connected to each other.
func (p *Process) SocketPair(t LocalType) (int32, int32) {
	a, b := p.Machine.newLocalSocket(t), p.Machine.newLocalSocket(t)
	a.attach(b)
	b.attach(a)
	return p.open(a), p.open(b)
}

// attach makes s send to another socket. The remote address is only a placeholder.
func (s *Socket) attach(other *Socket) {
	s.other, s.remote = other, netip.AddrPortFrom(loopback4, 0)
}

// FindLocal returns the Unix socket that s reaches at an address.
func (s *Socket) FindLocal(at netip.AddrPort) (*Socket, Errno) {
	for _, found := range s.machine.ports[portKey{Unix, at.Port()}] {
		switch {
		case found.local != at:
		case found.localType != s.localType:
			return nil, EPROTOTYPE
		default:
			return found, 0
		}
	}
	return nil, ECONNREFUSED
}

// ConnectLocal connects to a result of FindLocal. It returns EAGAIN if the backlog is full.
func (s *Socket) ConnectLocal(to *Socket) Errno {
	switch {
	case s.localType == LocalDatagrams:
		s.attach(to)
		return 0
	case s.other != nil:
		return EISCONN
	case !to.listens:
		return ECONNREFUSED
	case len(to.waiting) > to.backlog:
		return EAGAIN
	}
	there := s.machine.newLocalSocket(s.localType)
	there.process, there.local, there.options = to.process, to.local, to.options
	there.attach(s)
	s.attach(there)
	to.waiting = append(to.waiting, there)
	to.arrived()
	return 0
}

// SendLocal sends some bytes, and sets the size of their message. to is nil for a connected socket.
func (s *Socket) SendLocal(to *Socket, b []byte, m Message) (int, Errno) {
	if to == nil {
		to = s.other
	}
	switch isStream := s.localType == LocalStream; {
	case to == nil:
		return 0, ENOTCONN
	case s.ended || s.dead: // shut down for writing, or reset
		return 0, EPIPE
	case to.closed: // its program has closed it
		return 0, ECONNREFUSED
	case isStream && len(b) == 0:
		return 0, 0
	case !isStream && len(b) > bufferSize:
		return 0, EMSGSIZE
	case to.localRoom() <= 0:
		s.edges.Refusals++ // the sender must wait for room; see Edges
		return 0, EAGAIN
	case isStream && len(b) > to.localRoom():
		s.edges.Refusals++
		b = b[:to.localRoom()]
	}
	for _, d := range m.Passed {
		d.hold()
	}
	m.Size = len(b)
	to.in, to.messages = append(to.in, b...), append(to.messages, m)
	to.arrived()
	return len(b), 0
}

// localRoom returns how many more bytes can wait in a socket. Even an empty message takes some.
func (s *Socket) localRoom() int {
	const perMessage = 64
	return window - len(s.in) - perMessage*len(s.messages)
}

// ReceiveLocal reads one message. From a stream, it reads several at once, but stops after one that
// carries descriptors. Unless it only peeks, the caller must release those descriptors with
// Machine.Drop.
func (s *Socket) ReceiveLocal(b []byte, peeks bool) (n int, m Message, errno Errno) {
	switch {
	case len(s.messages) > 0:
	case s.other == nil && s.localType != LocalDatagrams:
		return 0, m, ENOTCONN
	default:
		n, errno = s.read(b) // the end, an error, or EAGAIN
		return n, m, errno
	}
	m = s.messages[0]
	if s.localType == LocalStream {
		for _, next := range s.messages[1:] {
			if m.Size >= len(b) || m.Passed != nil {
				break
			}
			m.Size, m.Passed = m.Size+next.Size, next.Passed
		}
		m.Size = min(m.Size, len(b))
	}
	n = copy(b, s.in[:m.Size])
	if peeks {
		m.Passed = nil
	} else {
		s.consume(m.Size)
	}
	return n, m, 0
}

// consume removes size received bytes, and the messages that they belong to. A message that is only
// partly read stays, but loses its descriptors.
func (s *Socket) consume(size int) {
	s.wakeSenders()
	s.in = s.in[size:]
	for size > s.messages[0].Size {
		size -= s.messages[0].Size
		s.messages = s.messages[1:]
	}
	if partial := &s.messages[0]; size < partial.Size {
		partial.Size, partial.Passed = partial.Size-size, nil
		return
	}
	s.messages = s.messages[1:]
	if len(s.messages) == 0 {
		s.in, s.messages = nil, nil
	}
}

// wakeSenders is called before a socket gets more room. Any process can send datagrams to it.
func (s *Socket) wakeSenders() {
	if s.localRoom() <= 0 {
		s.machine.wakeAll()
	}
}

// hangUpLocal closes a Unix socket. Unread data makes that a reset.
func (s *Socket) hangUpLocal() {
	s.wakeSenders()
	unread := s.messages
	s.closed, s.in, s.messages = true, nil, nil
	if other := s.other; other != nil && s.localType != LocalDatagrams {
		if len(unread) > 0 {
			other.receiveRST()
		} else {
			other.eof, other.ended = true, true
		}
		other.wakeHolders()
	}
	for _, m := range unread {
		s.machine.Drop(m.Passed)
	}
}

// copyMessages returns the messages for a copy of the world.
func (f worldCopier) copyMessages(all []Message) []Message {
	all = slices.Clone(all)
	for i, m := range all {
		all[i].Passed = slices.Clone(m.Passed)
		for j, d := range m.Passed {
			all[i].Passed[j].Description = Description{f.file(d.File), f.socket(d.Socket)}
		}
	}
	return all
}
