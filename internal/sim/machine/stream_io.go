package machine

import (
	"cmp"

	"peerlab.example/peerlab/internal/network/transit"
)

// This file has a program's reads and writes on a connection.

// read returns the number of bytes, which is 0 at the end of the stream.
func (s *Socket) read(b []byte) (int, Errno) {
	switch {
	case len(s.in) > 0:
		n := copy(b, s.in)
		s.in = s.in[n:]
		if len(s.in) == 0 {
			s.in = nil
			s.schedulePiece(pieceGap)
		}
		s.other.unread -= n
		if s.other.room() > 0 {
			s.other.wakeHolders()
		}
		return n, 0
	case s.err != 0 && !s.eof:
		return 0, s.TakeError()
	case s.eof || s.shutRead || s.dead:
		return 0, 0
	case s.listens || s.unconnected():
		return 0, ENOTCONN
	}
	return 0, EAGAIN
}

func (s *Socket) write(b []byte) (int, Errno) {
	switch {
	case s.err != 0 || s.ended || s.dead:
		return 0, cmp.Or(s.TakeError(), EPIPE)
	case s.connecting:
		s.edges.Refusals++
		return 0, EAGAIN
	case s.other == nil:
		return 0, EPIPE
	case len(b) == 0:
		return 0, 0
	}
	if room := s.room(); room < len(b) {
		s.edges.Refusals++
		if room <= 0 {
			return 0, EAGAIN
		}
		b = b[:room]
	}
	if !s.openStream() {
		return len(b), 0
	}
	w := s.machine.world
	s.out = append(s.out, b...)
	s.held += len(b)
	switch {
	// The coordinator of the test sends all its writes of one instant together. So it does not
	// matter how the order of its goroutines splits them.
	case s.process.Controls:
		w.schedule(w.now, event{kind: flush, socket: s})
	case !s.has(cork) || s.held >= transit.MSS:
		s.push()
	case s.held == len(b): // the first bytes behind the cork
		w.schedule(w.now+int64(corkTimeout), event{kind: flush, socket: s})
	}
	return len(b), 0
}

// push passes the bytes that a socket has held back to the network.
func (s *Socket) push() {
	w := s.machine.world
	w.transit.Write(s.sending, s.held)
	s.held = 0
	w.transit.Flush(w.Now(), s.sending)
}

func (s *Socket) unsent() int { return s.held + s.machine.world.transit.Unsent(s.sending) }

// room returns how many bytes the program can write now.
func (s *Socket) room() int {
	if s.protocol == Unix && s.other != nil {
		return s.other.localRoom()
	}
	if s.truncated { // what the other end has not read no longer matters
		return window - s.unsent()
	}
	return window - s.unread - s.unsent()
}

// openStream prepares this end for sending. It returns false if nothing can leave it.
func (s *Socket) openStream() bool {
	if s.unplugged() || !s.passNATOut() {
		return false
	}
	if s.sending == 0 {
		s.sending = s.machine.world.transit.Open(s.newLoad(s.local, s.remote, data))
	}
	s.awaitAck()
	return true
}
