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
	// window is how many bytes of one direction can be unsent or unread before a writer waits, as
	// with a small TCP socket. It must not be 0: both ends of a gRPC connection write first, and
	// would wait for each other.
	window = 256 << 10
	// The interval and the number of the keep-alive probes that Go sets on a TCP connection.
	keepAliveEvery, keepAliveProbes = 15 * time.Second, 9
)

// noCancel is a channel that is never closed, for a wait that cannot be cancelled.
var noCancel <-chan struct{}

type memoryListener struct {
	host    *memoryHost
	addr    memoryAddr
	backlog chan *memoryConn // closed by Close
}

func (l *memoryListener) Accept() (net.Conn, error) {
	c, ok := <-l.backlog
	if !ok {
		return nil, net.ErrClosed
	}
	return c, l.host.awaitThaw(noCancel)
}

func (l *memoryListener) Addr() net.Addr { return l.addr }

func (l *memoryListener) Close() error {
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

// memoryConn is one end of a connection in memory. It reads from the pipe in, and writes to the
// pipe out. In the comments below, "the lock" is that of the network's Carrier, which guards all
// pipes.
type memoryConn struct {
	pipePair
	host          *memoryHost // of the process at this end
	local, remote memoryAddr
}

// newConns returns both ends of a new connection. local is the address of the client.
func newConns(from, to *memoryHost, local memoryAddr, route memoryRoute) (client, server *memoryConn) {
	remote := memoryAddr(route.dest.addr)
	there, back := from.memory.carrier.newPipes(route, window)
	return &memoryConn{pipePair{back, there}, from, local, remote}, &memoryConn{pipePair{there, back}, to, remote, local}
}

func (c *memoryConn) Read(b []byte) (int, error) {
	n, err := c.in.read(b)
	if err == nil {
		err = c.host.awaitThaw(noCancel)
	}
	return n, err
}

func (c *memoryConn) Write(b []byte) (int, error) {
	if err := c.host.awaitThaw(noCancel); err != nil {
		return 0, err
	}
	return c.out.write(b)
}

// Close ends both directions. The other end can still read what was written. Its writes fail once
// the FIN has reached it.
func (c *memoryConn) Close() error {
	return c.closeWith(func() {
		c.out.closedBy = c
		_ = c.out.endLocked(io.EOF) // fails if the connection is broken
	})
}

// closeWith closes this end. It calls tell to inform the other end, with the lock of the pipes
// held.
func (c *memoryConn) closeWith(tell func()) error {
	m := c.host.memory
	m.mu.Lock()
	delete(c.host.open, c)
	m.mu.Unlock()
	m.carrier.mu.Lock()
	defer m.carrier.mu.Unlock()
	if c.in.reader.err != nil { // already closed or broken
		return net.ErrClosed
	}
	c.in.stopReading()
	// Once the FIN has reached the other end, its writes fail with EPIPE.
	c.out.onEndArrival = func() { c.in.failWrites(opError("write", c.local, syscall.EPIPE)) }
	if c.out.ended {
		c.out.onEndArrival()
	}
	if c.unplugged() {
		c.dropSilently()
	} else {
		tell()
	}
	return nil
}

// reset ends the connection as if the process at this end had died. The other end loses what it has
// not read yet.
func (c *memoryConn) reset() error {
	return c.closeWith(func() {
		c.out.failWrites(net.ErrClosed)
		c.sendReset()
	})
}

// unplugged reports whether the host was killed silently, and the other end does not know yet. A
// connection within the host is never unplugged. The lock is held.
func (c *memoryConn) unplugged() bool {
	return c.host.memory.unplugged[c.host.ip] && !c.out.ended && !c.out.Path(toRemote).Local
}

// dropSilently discards the bytes in flight, and sends neither FIN nor RST. The other end gets a
// reset only when its data or a keep-alive probe reaches this host. The lock is held.
func (c *memoryConn) dropSilently() {
	p := c.out
	p.carrier.model.Close(p.stream)
	p.stream = 0
	p.data = p.data[:p.arrived]
	p.endErr = nil   // any FIN is discarded, so sendReset must work again
	p.closedBy = nil // Memory.forgetClosed has nothing left to do
	p.writer.err = net.ErrClosed
	p.signal()
	c.in.onData = c.sendReset
	c.awaitProbe(keepAliveProbes)
}

// sendReset tells the other end that this one is gone, unless a FIN or a reset was sent already.
// The lock is held.
func (c *memoryConn) sendReset() {
	if c.out.endErr == nil {
		c.out.sendEnd(opError("read", c.local, syscall.ECONNRESET))
	}
}

// awaitProbe simulates the keep-alive probes of the other end, after this host was killed silently.
// left is how many more probes may go unanswered before the connection times out.
func (c *memoryConn) awaitProbe(left int) {
	m := c.host.memory
	m.carrier.after(keepAliveEvery, func() {
		m.carrier.mu.Lock()
		defer m.carrier.mu.Unlock()
		switch {
		case !m.unplugged[c.host.ip]:
			c.sendReset()
		case left > 0:
			c.awaitProbe(left - 1)
		default:
			c.out.failReads(opError("read", c.local, syscall.ETIMEDOUT))
			c.in.failWrites(opError("write", c.local, syscall.ETIMEDOUT))
		}
	})
}

// failReads and failWrites discard the unread data, and make one side of the pipe return err. The
// lock is held.
func (p *pipe) failReads(err error)  { p.drop(err, nil) }
func (p *pipe) failWrites(err error) { p.drop(nil, err) }

func opError(op string, addr memoryAddr, err error) error {
	return &net.OpError{Op: op, Net: "memory", Addr: addr, Err: err}
}

func (c *memoryConn) LocalAddr() net.Addr  { return c.local }
func (c *memoryConn) RemoteAddr() net.Addr { return c.remote }
