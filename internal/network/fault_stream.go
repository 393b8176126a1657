package network

import (
	"context"
	"errors"
	"net"
	"os"
	"sync/atomic"
	"time"
)

// This file applies network faults to a peer's TCP connections. In a Memory, the in-memory network
// (f.host is not nil), that network does the work. On real sockets, the bytes of an affected
// connection take a detour: they pass through an in-memory pipe of the peer's Carrier, which
// delivers them as late as TCP would under those faults.

const (
	// maxSendBuffer is how many bytes of a connection can be unsent or unread in one direction before its writer
	// waits. It is Linux's default limit for the send buffer of a socket (the third value of
	// net.ipv4.tcp_wmem).
	maxSendBuffer = 4 << 20
	// chunkBytes is how many bytes a detour moves at once.
	chunkBytes = 16 << 10
	// linger is how long a closed connection keeps trying, without progress, to send what was
	// written before. Linux tries for about as long (tcp_orphan_retries).
	linger = 100 * time.Second
)

// Dial implements Network. If a partition cuts the link, it waits until the partition ends, for at
// most 30 s. If an Unreachable fault covers the address, it fails at once.
func (f *Faults) Dial(ctx context.Context, ch Channel, addr string) (net.Conn, error) {
	route := faultRoute{faults: f, ch: ch, addr: addr}
	if f.isPassThrough() || f.ctx.Err() != nil {
		return route.dial(ctx)
	}
	if route.unreachableFault() != nil {
		return nil, dialError(ctx, "tcp", addr, noRoute("connect"))
	}
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	stop := context.AfterFunc(f.ctx, cancel)
	defer stop()
	if f.host == nil {
		if err := f.carrier.handshake(ctx, route); err != nil {
			return nil, dialError(ctx, string(ch), addr, err)
		}
	}
	conn, err := route.dial(ctx)
	// Faults.Close heals all partitions, perhaps before ctx is cancelled. A dial that got through
	// only for that reason must still fail.
	if err == nil && f.ctx.Err() != nil {
		return nil, dialError(ctx, string(ch), addr, errors.Join(f.ctx.Err(), conn.Close()))
	}
	return conn, err
}

// dial opens a connection on the inner network.
func (r faultRoute) dial(ctx context.Context) (net.Conn, error) {
	if h := r.faults.host; h != nil {
		return h.dialWith(ctx, r)
	}
	conn, err := r.faults.Network.Dial(ctx, r.ch, r.addr)
	if err != nil {
		return nil, err
	}
	c := r.wrap(conn)
	r.faults.dialled.Store(c, time.Now())
	return c, nil
}

// Listen implements Network. Accepted connections are limited by the bandwidth of the peer's link.
// They have no faults, because the side that dialled applies those.
func (f *Faults) Listen(ctx context.Context, addr string) (net.Listener, error) {
	l, err := f.Network.Listen(ctx, addr)
	if err != nil || f.host != nil {
		return l, err
	}
	return faultListener{l, f}, nil
}

type faultListener struct {
	net.Listener
	faults *Faults
}

func (l faultListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return faultRoute{faults: l.faults, ch: RPC, onlyLink: true}.wrap(conn), nil
}

// wrap returns a connection that takes this route.
func (r faultRoute) wrap(conn net.Conn) *faultConn {
	c := &faultConn{Conn: conn, route: r, faults: r.faults}
	c.out.pipe, c.in.pipe = r.faults.carrier.newPipes(r, maxSendBuffer)
	if r.connNeedsCarrier() { // the delay of incoming bytes starts when they arrive, not when they are read
		c.readAhead(nil, nil)
	}
	return c
}

// faultConn wraps a real connection. Reads and writes go straight to the socket until a fault or a
// link affects it. From then on, the bytes take a detour through the Carrier. They do so even after
// the fault has ended, because direct bytes could otherwise overtake those that still wait.
type faultConn struct {
	net.Conn
	route    faultRoute
	faults   *Faults
	out, in  detour
	closed   atomic.Bool
	wasReset atomic.Bool // set by reset
}

// detour sends the bytes of one direction of a connection through a pipe. It lasts until the connection
// is closed. A goroutine moves the bytes between the pipe and the connection.
type detour struct {
	*pipe
	taken atomic.Bool // set once the bytes of this direction go through the pipe
}

// startDetour starts a detour, unless it has started already. It runs move in a new goroutine, for
// which Faults.Close waits.
func (c *faultConn) startDetour(d *detour, move func()) {
	if !d.taken.CompareAndSwap(false, true) {
		return
	}
	f := c.faults
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.ctx.Err() != nil {
		c.abort()
		return
	}
	f.wg.Go(func() {
		stop := context.AfterFunc(f.ctx, c.abort)
		defer stop()
		move()
	})
}

func (c *faultConn) Write(b []byte) (int, error) {
	if !c.out.taken.Load() {
		if !c.route.connNeedsCarrier() {
			n, err := c.Conn.Write(b)
			c.faults.traffic.sent.addStream(n)
			if err != nil && c.wasReset.Load() {
				err = c.resetError("write")
			}
			return n, err
		}
		c.startDetour(&c.out, c.send)
	}
	return c.out.write(b)
}

// send writes the bytes of the detour to the connection, and closes it at the end.
func (c *faultConn) send() {
	buf := make([]byte, chunkBytes)
	for {
		n, err := c.out.read(buf)
		for data := buf[:n]; len(data) > 0 && err == nil; data = data[n:] {
			n, err = c.Conn.Write(data)
			if errors.Is(err, os.ErrDeadlineExceeded) { // the deadline is only for callers of Write
				err = c.Conn.SetWriteDeadline(time.Time{})
			}
		}
		if err != nil {
			c.out.abort(err, err)
			break
		}
	}
	if c.closed.Load() { // otherwise this side can still read what the other end has sent
		c.abort()
	}
}

func (c *faultConn) Read(b []byte) (int, error) {
	if !c.in.taken.Load() {
		n, err := c.readInner(b)
		switch {
		case err != nil && c.closed.Load():
			return n, net.ErrClosed
		case !c.route.connNeedsCarrier(), errors.Is(err, os.ErrDeadlineExceeded):
			c.faults.traffic.received.addStream(n)
			return n, err
		}
		// A fault was set during this Read. The bytes that it returned are the first ones to delay.
		c.readAhead(b[:n], err)
	}
	return c.in.read(b)
}

// readInner reads from the real connection. When that has ended, it removes it from the peer's list
// of dialled connections.
func (c *faultConn) readInner(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if err != nil && !errors.Is(err, os.ErrDeadlineExceeded) {
		c.faults.dialled.Delete(c)
	}
	if err != nil && c.wasReset.Load() {
		err = c.resetError("read")
	}
	return n, err
}

// readAhead starts the detour for incoming bytes. first and err are the results of an earlier Read,
// if there was one.
func (c *faultConn) readAhead(first []byte, err error) {
	_, _ = c.in.write(first)
	c.startDetour(&c.in, func() {
		buf := make([]byte, chunkBytes)
		for err == nil {
			var n int
			n, err = c.readInner(buf)
			_, _ = c.in.write(buf[:n])
			if errors.Is(err, os.ErrDeadlineExceeded) && !c.closed.Load() { // the deadline is only for callers of Read
				err = c.Conn.SetReadDeadline(time.Time{})
			}
		}
		_ = c.in.end(err) // fails after Close
	})
}

// Close implements net.Conn. Like a kernel, it still sends what was written before.
func (c *faultConn) Close() error {
	flushing := c.out.taken.Load() || c.route.connNeedsCarrier()
	if c.closed.Swap(true) {
		return net.ErrClosed
	}
	c.faults.dialled.Delete(c)
	if flushing {
		c.startDetour(&c.out, c.send)
		flushing = c.out.end(net.ErrClosed) == nil
	}
	if !flushing {
		c.abort()
		return nil
	}
	c.in.abort(net.ErrClosed, net.ErrClosed)
	c.abortWhenStuck(c.out.length())
	_ = c.Conn.SetReadDeadline(time.Unix(1, 0)) // ends a Read; fails if everything is sent already
	return nil
}

// abortWhenStuck aborts a closed connection once it has sent nothing for the time linger. left is how many
// bytes it has to send now.
func (c *faultConn) abortWhenStuck(left int) {
	time.AfterFunc(linger, func() {
		if now := c.out.length(); now < left {
			c.abortWhenStuck(now)
		} else {
			c.abort()
		}
	})
}

// CloseWrite ends only what this side sends. http.Server uses it, so that clients can read an early
// answer. It does nothing once writes take the detour, because bytes may still wait there.
func (c *faultConn) CloseWrite() error {
	if c.out.taken.Load() {
		return nil
	}
	return closeWrite(c.Conn)
}

// abort closes the connection without sending what was written.
func (c *faultConn) abort() {
	c.closed.Store(true)
	c.faults.dialled.Delete(c)
	c.in.abort(net.ErrClosed, net.ErrClosed)
	c.out.abort(net.ErrClosed, net.ErrClosed)
	_ = c.Conn.Close()
}

func (c *faultConn) SetDeadline(t time.Time) error {
	return errors.Join(c.SetReadDeadline(t), c.SetWriteDeadline(t))
}

func (c *faultConn) SetReadDeadline(t time.Time) error {
	return errors.Join(c.in.setDeadline(&c.in.reader, t), c.Conn.SetReadDeadline(t))
}

func (c *faultConn) SetWriteDeadline(t time.Time) error {
	return errors.Join(c.out.setDeadline(&c.out.writer, t), c.Conn.SetWriteDeadline(t))
}
