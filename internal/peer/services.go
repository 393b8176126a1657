package peer

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"slices"
	"time"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/lib/sleep"
	"peerlab.example/peerlab/internal/network"
)

// This file lets applications listen for connections from other members. An application listens on
// a service, which is a name and not a port. All such connections arrive at the peer's gRPC port,
// and their first byte tells them apart from gRPC. The type host runs one application, and tracks
// what it has opened, to close it when the application stops.

// endpoint identifies a listener or packet socket of an application. In host.open, all connections
// have the zero endpoint.
type endpoint struct {
	service string
	packets bool
}

// addOpen registers a listener, packet socket or connection of the application. The host closes it
// when the application stops.
func (h *host) addOpen(c io.Closer, e endpoint) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.open == nil { // the application is stopped
		return app.ErrNotStarted
	}
	if e != (endpoint{}) && slices.Contains(slices.Collect(maps.Values(h.open)), e) {
		return errors.New("the service is in use; close its listener first")
	}
	h.open[c] = e
	return nil
}

// newAppConn wraps a connection in an appConn, and registers the appConn.
func (h *host) newAppConn(c net.Conn, local, remote app.Addr) (net.Conn, error) {
	conn := &appConn{Conn: c, local: local, remote: remote, host: h}
	return conn, h.addOpen(conn, endpoint{})
}

// removeOpen removes a listener, packet socket or connection that the application closes.
func (h *host) removeOpen(c io.Closer) {
	h.mu.Lock()
	defer h.mu.Unlock()
	delete(h.open, c)
}

// find returns the listener or socket at an endpoint, or nil.
func (h *host) find(e endpoint) io.Closer {
	h.mu.Lock()
	defer h.mu.Unlock()
	for c, at := range h.open {
		if at == e {
			return c
		}
	}
	return nil
}

// appConn is a connection between two applications.
type appConn struct {
	net.Conn
	local, remote app.Addr
	host          *host
}

func (c *appConn) LocalAddr() net.Addr  { return c.local }
func (c *appConn) RemoteAddr() net.Addr { return c.remote }

func (c *appConn) Close() error {
	c.host.removeOpen(c)
	return c.Conn.Close()
}

const (
	// appConnection is the first byte of a connection between applications. gRPC begins with a
	// letter, and TLS with 0x16.
	appConnection = 0
	// helloTimeout is how long a new connection may take to say what it is for.
	helloTimeout = 10 * time.Second
)

// listener accepts connections that other goroutines offer.
type listener struct {
	addr    net.Addr
	conns   chan net.Conn
	ctx     context.Context // ends with Close
	stop    context.CancelFunc
	onClose func()
}

func newListener(addr net.Addr) *listener {
	l := &listener{addr: addr, conns: make(chan net.Conn)}
	l.ctx, l.stop = context.WithCancel(context.Background())
	return l
}

func (l *listener) Accept() (net.Conn, error) {
	select {
	case c := <-l.conns:
		return c, nil
	case <-l.ctx.Done():
		return nil, &net.OpError{Op: "accept", Net: l.addr.Network(), Addr: l.addr, Err: net.ErrClosed}
	}
}

// offer waits until the connection is accepted. If the listener is closed or ctx ends first, offer
// closes the connection.
func (l *listener) offer(ctx context.Context, c net.Conn) {
	select {
	case l.conns <- c:
		return
	case <-l.ctx.Done():
	case <-ctx.Done():
	}
	_ = c.Close()
}

// Close leaves accepted connections open.
func (l *listener) Close() error {
	l.stop()
	l.onClose()
	return nil
}

func (l *listener) Addr() net.Addr { return l.addr }

func (h *host) Listen(service string) (net.Listener, error) {
	l := newListener(h.peer.addrOf(h.Self(), service))
	l.onClose = func() { h.removeOpen(l) }
	err := checkWord("service", service)
	if err == nil {
		_, err = h.peer.memberTLS() // fail now if a missing CA would prevent every connection
	}
	if err == nil {
		err = h.addOpen(l, endpoint{service: service})
	}
	if err != nil {
		return nil, fmt.Errorf("listen %s: %w", l.addr, err)
	}
	return l, nil
}

// sharedPortNetwork is the network of the peer's gRPC server. The server shares its port with the
// connections between applications.
type sharedPortNetwork struct {
	network.Network
	peer *Peer
}

// Listen returns a listener for the connections that are for gRPC.
func (e sharedPortNetwork) Listen(ctx context.Context, addr string) (net.Listener, error) {
	all, err := e.Network.Listen(ctx, addr)
	if err != nil {
		return nil, err
	}
	l := newListener(all.Addr())
	l.onClose = func() { _ = all.Close() }
	e.peer.goroutines.Go(func() {
		for l.ctx.Err() == nil {
			c, err := all.Accept()
			if err != nil { // such as too many open files
				_ = sleep.For(l.ctx, 10*time.Millisecond)
				continue
			}
			e.peer.goroutines.Go(func() { e.peer.routeConn(l, c) })
		}
	})
	return l, nil
}

// routeConn decides by the first byte whether a connection is for an application or for gRPC.
func (p *Peer) routeConn(grpc *listener, c net.Conn) {
	defer context.AfterFunc(grpc.ctx, func() { _ = c.Close() })()
	first := make([]byte, 1)
	_ = c.SetReadDeadline(time.Now().Add(helloTimeout))
	_, err := io.ReadFull(c, first)
	_ = c.SetReadDeadline(time.Time{})
	switch {
	case err == nil && first[0] != appConnection:
		grpc.offer(grpc.ctx, peekedConn{c, io.MultiReader(bytes.NewReader(first), c)})
		return
	case err == nil:
		err = p.acceptHandshake(grpc.ctx, c)
	}
	if err != nil {
		_ = c.Close()
	}
}

// peekedConn is a connection whose first byte was read already.
type peekedConn struct {
	net.Conn
	all io.Reader
}

func (c peekedConn) Read(b []byte) (int, error) { return c.all.Read(b) }
