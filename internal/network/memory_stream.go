package network

import (
	"io"
	"net"
	"syscall"
	"time"
)

const (
	// backlog is how many connections wait to be accepted. It is the usual limit of a listening
	// socket.
	backlog = 128
	// window is how many bytes of one direction can be unsent or unread before a writer waits, as with
	// a small TCP socket. It must not be 0: both ends of a gRPC connection write first, and would
	// wait for each other.
	window = 256 << 10
	// The keep-alive that Go gives a connection.
	keepAliveEvery, keepAliveProbes = 15 * time.Second, 9
)

type listener struct {
	host    *host
	addr    address
	backlog chan *conn // closed by Close
}

func (l *listener) Accept() (net.Conn, error) {
	c, ok := <-l.backlog
	if !ok {
		return nil, net.ErrClosed
	}
	return c, l.host.wait(nil)
}

func (l *listener) Addr() net.Addr { return l.addr }

func (l *listener) Close() error {
	m := l.host.memory
	m.mu.Lock()
	if m.listeners[l.addr] == l {
		delete(m.listeners, l.addr)
		delete(l.host.open, l)
		close(l.backlog)
	}
	m.mu.Unlock()
	for c := range l.backlog { // nobody will accept them, so the other ends must not wait
		_ = c.Close()
	}
	return nil
}

// conn is one end of a connection in memory.
type conn struct {
	ends
	host          *host // of the process at this end
	local, remote address
}

func newConns(from, to *host, local address, route memoryRoute) (near, far *conn) {
	remote := address(route.faults.addr)
	there, back := from.memory.carrier.newPipes(route, window)
	return &conn{ends{back, there}, from, local, remote}, &conn{ends{there, back}, to, remote, local}
}

func (c *conn) Read(b []byte) (int, error) {
	n, err := c.in.read(b)
	if err == nil {
		err = c.host.wait(nil)
	}
	return n, err
}

func (c *conn) Write(b []byte) (int, error) {
	if err := c.host.wait(nil); err != nil {
		return 0, err
	}
	return c.out.write(b)
}

// Close ends both directions. The other end can still read what was written. Its writes fail when the
// end has arrived.
func (c *conn) Close() error {
	return c.hangUp(func() {
		c.out.closedBy = c
		_ = c.out.finish(io.EOF) // fails if the connection is broken
	})
}

// hangUp closes this end. tell informs the other one, with the lock of the pipes held.
func (c *conn) hangUp(tell func()) error {
	m := c.host.memory
	m.mu.Lock()
	delete(c.host.open, c)
	m.mu.Unlock()
	m.carrier.mu.Lock()
	defer m.carrier.mu.Unlock()
	if c.in.reader.err != nil {
		return net.ErrClosed
	}
	c.in.stopReading()
	c.out.atEnd = func() { c.in.drop(nil, opError("write", c.local, syscall.EPIPE)) }
	if c.out.ended {
		c.out.atEnd()
	}
	if c.unplugged() {
		c.vanish()
	} else {
		tell()
	}
	return nil
}

// reset ends the connection as if the process at this end had died. The other end loses what it has
// not read yet.
func (c *conn) reset() error {
	return c.hangUp(func() {
		c.out.drop(nil, net.ErrClosed)
		c.sendReset()
	})
}

// unplugged reports whether the host is dead without a word, and the other end does not know. The lock is held.
func (c *conn) unplugged() bool {
	return c.host.memory.off[c.host.ip] && !c.out.ended && !c.out.Path(false).Local
}

// vanish loses all that has not arrived, and tells the other end nothing until that asks. The lock is held.
func (c *conn) vanish() {
	p := c.out
	p.carrier.model.Close(p.stream)
	p.stream, p.data, p.last, p.closedBy = 0, p.data[:p.arrived], nil, nil
	p.writer.err = net.ErrClosed
	p.signal()
	c.in.atData = c.sendReset
	c.awaitProbe(keepAliveProbes)
}

// sendReset tells the other end that this one is gone, unless an end was sent already. The lock is held.
func (c *conn) sendReset() {
	if c.out.last == nil {
		c.out.sendEnd(opError("read", c.local, syscall.ECONNRESET))
	}
}

// awaitProbe plays the keep-alive of the other end, after this one has died without a word.
func (c *conn) awaitProbe(left int) {
	m := c.host.memory
	m.carrier.after(keepAliveEvery, func() {
		m.carrier.mu.Lock()
		defer m.carrier.mu.Unlock()
		switch {
		case !m.off[c.host.ip]:
			c.sendReset()
		case left > 0:
			c.awaitProbe(left - 1)
		default:
			c.out.drop(opError("read", c.local, syscall.ETIMEDOUT), nil)
			c.in.drop(nil, opError("write", c.local, syscall.ETIMEDOUT))
		}
	})
}

func opError(op string, addr address, err error) error {
	return &net.OpError{Op: op, Net: "memory", Addr: addr, Err: err}
}

func (c *conn) LocalAddr() net.Addr  { return c.local }
func (c *conn) RemoteAddr() net.Addr { return c.remote }
