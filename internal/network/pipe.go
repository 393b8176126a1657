package network

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"math"
	"net"
	"os"
	"sync"
	"time"
)

// pipe carries data in one direction, in order. Its route decides when the data arrives, so a late
// chunk also delays those behind it.
type pipe struct {
	route route
	room  int // how many bytes can be in flight before writers wait

	mu             sync.Mutex
	chunks         []*chunk      // guarded by mu; in flight, the oldest first
	bytes          int           // guarded by mu; the size of all chunks
	reader, writer side          // guarded by mu
	changed        chan struct{} // guarded by mu; closed at the next change; nil if nobody waits
}

// side is the state of the readers or the writers of a pipe.
type side struct {
	err error     // for all further calls; nil while this side is open
	by  time.Time // the deadline of calls; zero means never
}

// route decides when the chunks of a pipe arrive.
type route interface {
	// depart is called when a chunk is written.
	depart(c *chunk)
	// arrive returns how long the first chunk still has to wait. If changed is closed earlier, the
	// pipe asks again.
	arrive(c *chunk) (wait time.Duration, changed <-chan struct{})
}

// chunk is a piece of the written bytes, a packet, or the end of the stream.
type chunk struct {
	data []byte
	from net.Addr  // the sender of a packet
	end  error     // the error for readers at this point; nil for data
	due  time.Time // when it arrives, without delays

	delays []delay // by the faults that still last
	paced  bool    // whether the delays are now those of bandwidths
}

// chunkBytes is the size of the largest chunk. With limited bandwidth, bytes arrive in such steps.
const chunkBytes = 16 << 10

// write sends bytes. It waits while there is no room.
func (p *pipe) write(b []byte) (written int, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for {
		if err := p.writer.ended(); err != nil {
			return written, err
		}
		n := min(len(b)-written, chunkBytes, p.room-p.bytes)
		if n > 0 {
			p.add(&chunk{data: bytes.Clone(b[written : written+n])})
			written += n
		}
		if written == len(b) {
			return written, nil
		}
		if n == 0 {
			p.wait(&p.writer, never, nil)
		}
	}
}

// add sends a chunk. The lock is held.
func (p *pipe) add(c *chunk) {
	p.route.depart(c)
	p.chunks = append(p.chunks, c)
	p.bytes += len(c.data)
	p.signal()
}

// read returns bytes of the first chunk. It waits until there is one.
func (p *pipe) read(b []byte) (int, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	c, err := p.first()
	if err != nil {
		return 0, err
	}
	n := copy(b, c.data)
	p.drop(n)
	return n, nil
}

// first waits until the first chunk has arrived. The lock is held.
func (p *pipe) first() (*chunk, error) {
	for {
		if err := p.reader.ended(); err != nil {
			return nil, err
		}
		wait, changed := never, (<-chan struct{})(nil)
		if len(p.chunks) > 0 {
			wait, changed = p.route.arrive(p.chunks[0])
		}
		if wait <= 0 {
			return p.chunks[0], p.chunks[0].end
		}
		p.wait(&p.reader, wait, changed)
	}
}

// drop removes n bytes of the first chunk. The lock is held.
func (p *pipe) drop(n int) {
	c := p.chunks[0]
	if c.data = c.data[n:]; len(c.data) == 0 {
		p.chunks[0] = nil // free its memory
		p.chunks = p.chunks[1:]
	}
	p.bytes -= n
	p.signal()
}

// end closes the side of the writers. Readers get err after everything that was written. If the
// side has ended already, end returns its error.
func (p *pipe) end(err error) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.writer.err != nil {
		return p.writer.err
	}
	p.add(&chunk{end: err})
	p.writer.err = net.ErrClosed
	return nil
}

// abort closes both sides, and drops everything in flight. A side that has ended keeps its error.
func (p *pipe) abort(read, write error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.chunks, p.reader.err, p.writer.err = nil, cmp.Or(p.reader.err, read), cmp.Or(p.writer.err, write)
	p.signal()
}

// ended returns the error for calls at this side, or nil while it is open. The lock is held.
func (s *side) ended() error {
	if s.err == nil && !s.by.IsZero() && !time.Now().Before(s.by) {
		return os.ErrDeadlineExceeded
	}
	return s.err
}

// limit sets the deadline of a side.
func (p *pipe) limit(s *side, by time.Time) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	s.by = by
	p.signal()
	return nil
}

// wait unlocks the pipe until it changes, until the deadline of the side, or for the given time.
func (p *pipe) wait(s *side, most time.Duration, changed <-chan struct{}) {
	if !s.by.IsZero() {
		most = min(most, time.Until(s.by))
	}
	var over <-chan time.Time
	if most < never { // a timer for never would let virtual time jump by 292 years
		over = time.After(most)
	}
	if p.changed == nil {
		p.changed = make(chan struct{})
	}
	moved := p.changed
	p.mu.Unlock()
	defer p.mu.Lock()
	select {
	case <-over:
	case <-moved:
	case <-changed:
	}
}

// signal wakes all readers and writers. The lock is held.
func (p *pipe) signal() {
	if p.changed != nil {
		close(p.changed)
		p.changed = nil
	}
}

// ends are the pipes of a socket. They have the deadlines of net.Conn.
type ends struct{ in, out *pipe }

func (e ends) SetReadDeadline(t time.Time) error  { return e.in.limit(&e.in.reader, t) }
func (e ends) SetWriteDeadline(t time.Time) error { return e.out.limit(&e.out.writer, t) }
func (e ends) SetDeadline(t time.Time) error {
	return errors.Join(e.SetReadDeadline(t), e.SetWriteDeadline(t))
}

// shakeHands waits for one round trip.
func shakeHands(ctx context.Context, there, back route) error {
	for _, r := range []route{there, back} {
		p := &pipe{route: r, room: 1}
		stop := context.AfterFunc(ctx, func() { p.abort(ctx.Err(), nil) })
		_, _ = p.write([]byte{0})
		_, err := p.read([]byte{0})
		stop()
		if err != nil {
			return err
		}
	}
	return nil
}

// never is the longest duration.
const never = time.Duration(math.MaxInt64)
