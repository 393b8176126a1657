package network

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"strconv"
	"sync/atomic"
	"syscall"
	"time"

	"peerlab.example/peerlab/internal/network/transit"
)

// memoryHost is the Network of the processes that currently run on one host of a Memory, the
// in-memory network. After Memory.Kill, a new memoryHost takes its place.
type memoryHost struct {
	memory *Memory
	ip     string

	alive context.Context // ends with Kill
	kill  context.CancelFunc
	// open maps each open socket to the function that ends it when the host is killed. Guarded by
	// memory.mu.
	open map[any]func() error
	// frozen is nil unless Memory.Freeze has paused the host. The channel is closed when it
	// resumes.
	frozen atomic.Pointer[chan struct{}]
}

// awaitThaw waits while the host is paused by Memory.Freeze, or until done is closed.
func (h *memoryHost) awaitThaw(done <-chan struct{}) error {
	if thawed := h.frozen.Load(); thawed != nil {
		select {
		case <-*thawed:
		case <-done:
		case <-h.alive.Done():
			return errKilled
		}
	}
	return nil
}

// errKilled is returned to processes of a killed host.
var errKilled = fmt.Errorf("host was killed: %w", net.ErrClosed)

// dialTimeout ends a Dial whose context has no deadline, as a kernel does.
const dialTimeout = 30 * time.Second

// Port 0 is replaced by a port from the dynamic range of IANA (RFC 6335).
const (
	firstPort = 49152
	freePorts = 1 << 14
)

// nextAddr returns an address with the next port. The lock is held.
func (h *memoryHost) nextAddr() memoryAddr {
	h.memory.lastPort++
	return memoryAddr(net.JoinHostPort(h.ip, strconv.Itoa(firstPort+h.memory.lastPort%freePorts)))
}

// bind returns the address to listen on. The lock is held.
func (h *memoryHost) bind(addr string, taken func(memoryAddr) bool) (memoryAddr, error) {
	fail := func(err error) (memoryAddr, error) {
		return "", &net.OpError{Op: "listen", Net: "memory", Addr: memoryAddr(addr), Err: err}
	}
	ip, port, err := net.SplitHostPort(addr)
	switch {
	case err != nil:
		return "", err
	case h.alive.Err() != nil:
		return fail(errKilled)
	case ip != h.ip && ip != "0.0.0.0" && ip != "":
		return fail(syscall.EADDRNOTAVAIL)
	}
	a := memoryAddr(net.JoinHostPort(h.ip, port))
	if port == "0" {
		for range freePorts {
			if a = h.nextAddr(); !taken(a) {
				break
			}
		}
	}
	if taken(a) {
		return fail(syscall.EADDRINUSE)
	}
	return a, nil
}

func (h *memoryHost) ListenPacket(_ context.Context, addr string) (net.PacketConn, error) {
	m := h.memory
	m.mu.Lock()
	defer m.mu.Unlock()
	a, err := h.bind(addr, func(a memoryAddr) bool { return m.packets[a] != nil })
	if err != nil {
		return nil, err
	}
	c := &memoryPacketConn{PacketQueue: NewPacketQueue(), host: h, addr: a, from: a}
	m.packets[a], h.open[c] = c, c.Close
	return c, nil
}

func (h *memoryHost) Listen(_ context.Context, addr string) (net.Listener, error) {
	m := h.memory
	m.mu.Lock()
	defer m.mu.Unlock()
	a, err := h.bind(addr, func(a memoryAddr) bool { return m.listeners[a] != nil })
	if err != nil {
		return nil, err
	}
	l := &memoryListener{host: h, addr: a, backlog: make(chan *memoryConn, backlog)}
	m.listeners[a], h.open[l] = l, l.Close
	return l, nil
}

func (h *memoryHost) Dial(ctx context.Context, ch Channel, addr string) (net.Conn, error) {
	return h.dialWith(ctx, faultRoute{ch: ch, addr: addr})
}

// dialWith opens a connection to the address in to, on which the faults in to apply. It adds the
// timeout and the form of errors to dial.
func (h *memoryHost) dialWith(ctx context.Context, to faultRoute) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	c, err := h.dial(ctx, h.route(to))
	if err != nil {
		return nil, dialError(ctx, "memory", to.addr, err)
	}
	return c, nil
}

// dialError returns the error of a failed Dial. If the deadline of ctx has passed, it wraps
// os.ErrDeadlineExceeded.
func dialError(ctx context.Context, network, addr string, err error) error {
	err = cmp.Or(ctx.Err(), err)
	if errors.Is(err, context.DeadlineExceeded) {
		err = os.ErrDeadlineExceeded
	}
	return &net.OpError{Op: "dial", Net: network, Addr: memoryAddr(addr), Err: err}
}

// dial waits for the TCP handshake, which latency and faults can delay, and then calls connect. It
// retries while the listener's backlog is full.
func (h *memoryHost) dial(ctx context.Context, to memoryRoute) (*memoryConn, error) {
	if _, _, err := net.SplitHostPort(to.dest.addr); err != nil {
		return nil, err
	}
	if err := cmp.Or(h.awaitThaw(ctx.Done()), ctx.Err()); err != nil {
		return nil, err
	}
	if err := h.memory.carrier.handshake(ctx, to); err != nil {
		return nil, err
	}
	for {
		c, err := h.connect(to)
		if !errors.Is(err, errBacklogFull) {
			return c, err
		}
		select {
		case <-time.After(transit.FirstTimeout): // as TCP waits before it repeats a SYN
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

// errBacklogFull is the error if a listener has too many connections that it has not accepted.
var errBacklogFull = errors.New("too many connections wait")

// connect opens a connection to the listener at the end of a route.
func (h *memoryHost) connect(to memoryRoute) (*memoryConn, error) {
	m, addr := h.memory, memoryAddr(to.dest.addr)
	m.mu.Lock()
	defer m.mu.Unlock()
	l := m.listeners[addr]
	switch {
	case h.alive.Err() != nil:
		return nil, errKilled
	case l == nil, l.host.alive.Err() != nil: // Kill may not have closed the listener yet
		return nil, syscall.ECONNREFUSED
	case len(l.backlog) == cap(l.backlog):
		return nil, errBacklogFull
	}
	client, server := newConns(h, l.host, h.nextAddr(), to)
	h.open[client], l.host.open[server] = client.reset, server.reset
	l.backlog <- server
	return client, nil
}
