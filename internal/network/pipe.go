package network

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net"
	"slices"
	"time"

	"peerlab.example/peerlab/internal/network/transit"
)

// pipe is one direction of a connection. It keeps the bytes, while the TCP model of its Carrier,
// which knows only their number, decides when they arrive. "The end" is the FIN or reset that
// follows the last byte. "The lock" is that of the carrier, and guards the pipe.
type pipe struct {
	monitor
	carrier      *Carrier
	transit.Load // its route
	reverse      *pipe
	capacity     int // how many bytes can be unsent or unread before writers wait

	stream         transit.Stream // its ID in the model; 0 until something is sent
	data           []byte         // written, and not read yet
	arrived        int            // how much of data can be read
	endErr         error          // what readers get after the data; nil until the end is sent
	ended          bool           // whether the end has arrived
	reader, writer waiterState
	closedBy       *memoryConn // in a Memory, the connection that wrote to this pipe, once it is closed

	// onEndArrival is called when the end arrives, and onData when bytes do. Both may be nil.
	onEndArrival, onData func()
}

// newPipes returns both directions of a connection.
func (c *Carrier) newPipes(route transit.Load, room int) (there, back *pipe) {
	there = &pipe{carrier: c, Load: route, capacity: room}
	back = &pipe{carrier: c, Load: returnPath{route}, capacity: room, reverse: there}
	there.reverse = back
	there.init(c.mu)
	back.init(c.mu)
	return there, back
}

// registerPipe adds a pipe that has opened a stream to Carrier.pipes, for both its hosts. The lock
// is held.
func (c *Carrier) registerPipe(p *pipe) {
	if c.pipes == nil {
		return
	}
	path := p.Path(false)
	for _, host := range []string{path.From, path.To} {
		pipes := c.pipes[host]
		// Before the slice grows, remove the closed pipes, and make room for as many again as
		// remain.
		if len(pipes) == cap(pipes) {
			pipes = c.pipesOf(host)
			pipes = slices.Grow(pipes, len(pipes))
		}
		c.pipes[host] = append(pipes, p)
	}
}

// pipesOf returns the pipes from and to a host that have a stream, the oldest first. The lock is held.
func (c *Carrier) pipesOf(host string) []*pipe {
	return slices.DeleteFunc(slices.Clone(c.pipes[host]), func(p *pipe) bool { return !c.model.IsOpen(p.stream) })
}

// returnPath is the opposite direction of a route.
type returnPath struct{ route transit.Load }

func (r returnPath) Path(back bool) transit.Path { return r.route.Path(!back) }

// A Carrier finds HandleEvent by a type assertion, so the compiler would not notice its absence.
var _ Cargo = (*pipe)(nil)

// HandleEvent implements Cargo.
func (p *pipe) HandleEvent(event transit.Event) {
	switch {
	case event.What == transit.Arrived && len(p.data) > 0: // drop may have removed the data
		p.arrived += event.Bytes
		if p.reader.err != nil { // nobody reads any more, so discard the bytes
			p.consume(p.arrived)
		}
		if p.onData != nil {
			p.onData()
		}
	case event.What == transit.Ended:
		p.ended = true
		if p.onEndArrival != nil {
			p.onEndArrival()
		}
	}
	p.signal()
}

// write sends bytes. It waits while there is no room.
func (p *pipe) write(b []byte) (written int, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for {
		if err := p.await(&p.writer, func() bool { return len(b) == 0 || p.free() > 0 }); err != nil || len(b) == 0 {
			return written, err
		}
		n := min(len(b), p.free())
		p.data = append(p.data, b[:n]...)
		p.send(func(m *transit.Model, now time.Duration) {
			m.Write(p.stream, n)
			m.Flush(now, p.stream)
		})
		b, written = b[n:], written+n
		if len(b) == 0 {
			return written, nil
		}
	}
}

// free returns how many bytes a writer can add now. During a fault, the pipe has the send buffer of
// a large socket, so that a test can write during a partition and heal it afterwards. The lock is
// held.
func (p *pipe) free() int {
	used := p.arrived + p.carrier.model.Unsent(p.stream)
	if used >= p.capacity && len(p.Path(false).Faults) > 0 {
		return maxSendBuffer - used
	}
	return p.capacity - used
}

// send opens the stream if necessary, and calls do. The lock is held.
func (p *pipe) send(do func(m *transit.Model, now time.Duration)) {
	if p.stream == 0 {
		p.stream = p.carrier.model.Open(p)
		p.carrier.registerPipe(p)
	}
	p.carrier.updateModel(func(now time.Duration) { do(p.carrier.model, now) })
}

// read waits until bytes or the end have arrived.
func (p *pipe) read(b []byte) (int, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if err := p.await(&p.reader, func() bool { return p.arrived > 0 || p.ended }); err != nil {
		return 0, err
	}
	if p.arrived == 0 {
		return 0, p.endErr
	}
	n := copy(b, p.data[:p.arrived])
	p.consume(n)
	return n, nil
}

// length returns how many bytes are written, and not read yet.
func (p *pipe) length() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return len(p.data)
}

// consume removes bytes that have arrived. The lock is held.
func (p *pipe) consume(n int) {
	p.data, p.arrived = p.data[n:], p.arrived-n
	if len(p.data) == 0 {
		p.data = nil
	}
	p.signal()
}

// stopReading closes the side of the readers. Further bytes are thrown away. The lock is held.
func (p *pipe) stopReading() {
	p.reader.err = net.ErrClosed
	p.consume(p.arrived)
}

// end closes the side of the writers. Readers get err after everything that was written. If the
// side has ended already, end returns its error.
func (p *pipe) end(err error) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.endLocked(err)
}

// endLocked is end for a caller that holds the lock.
func (p *pipe) endLocked(err error) error {
	if p.writer.err != nil {
		return p.writer.err
	}
	p.writer.err = net.ErrClosed
	p.sendEnd(err)
	return nil
}

// sendEnd sends an error for the readers. The lock is held.
func (p *pipe) sendEnd(err error) {
	p.endErr = err
	p.signal()
	p.send(func(m *transit.Model, now time.Duration) { m.End(now, p.stream) })
}

// abort takes the lock, and calls drop.
func (p *pipe) abort(read, write error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.drop(read, write)
}

// drop throws away everything that is not read. From then on, readers get the error read, and
// writers get the error write. A nil error leaves that side open, and a side that is closed already
// keeps its error. The lock is held.
func (p *pipe) drop(read, write error) {
	p.carrier.model.Close(p.stream)
	p.stream, p.data, p.arrived = 0, nil, 0
	p.reader.err, p.writer.err = cmp.Or(p.reader.err, read), cmp.Or(p.writer.err, write)
	p.signal()
}

// pipePair has both directions of a socket, and implements the deadlines of net.Conn.
type pipePair struct{ in, out *pipe }

func (e pipePair) SetReadDeadline(t time.Time) error  { return e.in.setDeadline(&e.in.reader, t) }
func (e pipePair) SetWriteDeadline(t time.Time) error { return e.out.setDeadline(&e.out.writer, t) }
func (e pipePair) SetDeadline(t time.Time) error {
	return errors.Join(e.SetReadDeadline(t), e.SetWriteDeadline(t))
}

// handshake waits for the round trip that opens a connection. The SYN and the SYN-ACK are each a
// pipe without data, whose reader gets io.EOF when it arrives. The caller must not hold the lock.
func (c *Carrier) handshake(ctx context.Context, route transit.Load) error {
	there, back := c.newPipes(route, 0)
	for _, p := range []*pipe{there, back} {
		c.mu.Lock()
		p.endErr = io.EOF
		c.updateModel(func(now time.Duration) { p.stream = c.model.OpenHandshake(now, p) })
		c.registerPipe(p)
		c.mu.Unlock()
		stop := context.AfterFunc(ctx, func() { p.abort(ctx.Err(), nil) })
		_, err := p.read(nil)
		stop()
		if !errors.Is(err, io.EOF) {
			return err
		}
	}
	return nil
}
