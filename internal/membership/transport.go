package membership

import (
	"context"
	"errors"
	"log"
	"net"
	"net/netip"
	"sync"
	"time"

	"github.com/hashicorp/memberlist"
	"github.com/rs/zerolog"

	"peerlab.example/peerlab/internal/lib/sleep"
	"peerlab.example/peerlab/internal/network"
)

const (
	// packetBuffer is larger than any datagram.
	packetBuffer = 64 << 10
	// messageBacklog is how many received messages may wait for memberlist. Later packets wait in
	// the socket's buffer.
	messageBacklog = 64
	// bindAttempts bounds the search for a port that is free for both packets and streams.
	bindAttempts = 10
)

// transport is memberlist's transport on a network.Network. If it cannot send a packet, it returns
// no error. memberlist then treats the packet as lost, and tries other ways to reach the member.
type transport struct {
	net       network.Network
	seal      *sealer      // adds and checks the group's header, and encrypts
	strangers rejectionLog // packets and streams from outside the group
	guard     *guard       // drops forged messages
	logger    *log.Logger  // memberlist's
	tuning    func() Tuning

	ctx    context.Context // ends with Shutdown
	stop   context.CancelFunc
	pc     net.PacketConn
	l      net.Listener
	packet chan *memberlist.Packet
	stream chan net.Conn
	wg     sync.WaitGroup // the goroutines that read packets and accept streams

	traffic Traffic
}

var _ memberlist.NodeAwareTransport = (*transport)(nil)

// listen takes one port for packets and streams.
func listen(ctx context.Context, on network.Network, addr string, l zerolog.Logger, tuning func() Tuning) (*transport, error) {
	t := &transport{
		net: on, strangers: rejectionLog{log: l}, tuning: tuning,
		packet: make(chan *memberlist.Packet, messageBacklog),
		stream: make(chan net.Conn),
	}
	t.ctx, t.stop = context.WithCancel(context.Background())
	t.logger = newLogger(t.ctx, l)
	var err error
	for range bindAttempts {
		if t.pc, err = on.ListenPacket(ctx, addr); err != nil {
			continue
		}
		if t.l, err = on.Listen(ctx, t.pc.LocalAddr().String()); err == nil {
			return t, nil
		}
		_ = t.pc.Close()
	}
	return nil, err
}

func (t *transport) readPackets() {
	buf := make([]byte, packetBuffer)
	for {
		n, from, err := t.pc.ReadFrom(buf)
		if err != nil {
			if sleep.For(t.ctx, errorPause) != nil {
				return
			}
			continue
		}
		now := time.Now()
		t.traffic.PacketsReceived.Add(1)
		t.traffic.PacketBytesReceived.Add(int64(n))
		packet, err := t.seal.openPacket(buf[:n])
		if err != nil {
			_ = t.logRejection(from, err) // packets get no answer
			continue
		}
		for m := range messages(packet) {
			if !t.guard.admit(m) {
				continue
			}
			select {
			case t.packet <- &memberlist.Packet{Buf: m, From: from, Timestamp: now}:
			case <-t.ctx.Done():
				return
			}
		}
	}
}

func (t *transport) accept() {
	for {
		c, err := t.l.Accept()
		if err != nil {
			if sleep.For(t.ctx, errorPause) != nil {
				return
			}
			continue
		}
		t.wg.Go(func() { t.handleIncoming(c) })
	}
}

// helloTimeout limits the handshake of an incoming stream. It equals memberlist's default timeout
// for streams.
const helloTimeout = 10 * time.Second

// handleIncoming passes a stream of this group to memberlist. It tells other callers why they are
// rejected.
func (t *transport) handleIncoming(c net.Conn) {
	s, err := t.open(c, helloTimeout, func(c net.Conn) (*stream, error) {
		s, err := t.seal.accept(c)
		if why := t.logRejection(c.RemoteAddr(), err); why != nil {
			why.send(c)
		}
		return s, err
	})
	if err != nil {
		return
	}
	select {
	case t.stream <- s:
	case <-t.ctx.Done():
		_ = s.Close()
	}
}

// open runs the handshake begin on a connection, within limit, and returns the stream. If that
// fails, it closes the connection. memberlist later sets its own deadline. Shutdown also closes the
// connection, which ends memberlist's goroutine for the stream.
func (t *transport) open(c net.Conn, limit time.Duration, begin func(net.Conn) (*stream, error)) (*stream, error) {
	_ = c.SetDeadline(time.Now().Add(limit))
	cancelAutoClose := context.AfterFunc(t.ctx, func() { _ = c.Close() })
	s, err := begin(c)
	if err != nil {
		cancelAutoClose()
		_ = c.Close()
		return nil, err
	}
	s.t, s.cancelAutoClose = t, cancelAutoClose
	return s, nil
}

// errorPause is the wait after a socket error.
const errorPause = 10 * time.Millisecond

// FinalAdvertiseAddr implements memberlist.Transport. It keeps the address, which Peer has chosen.
func (t *transport) FinalAdvertiseAddr(ip string, port int) (net.IP, int, error) {
	return netip.MustParseAddr(ip).AsSlice(), port, nil
}

func (t *transport) WriteToAddress(b []byte, addr memberlist.Address) (time.Time, error) {
	t.guard.observeOutgoing(b)
	to, err := netip.ParseAddrPort(addr.Addr)
	if err != nil {
		return time.Time{}, err
	}
	now := time.Now()
	if t.ctx.Err() != nil {
		return now, nil
	}
	b = t.seal.sealPacket(b, addr.Name)
	t.traffic.PacketsSent.Add(1)
	t.traffic.PacketBytesSent.Add(int64(len(b)))
	if _, err := t.pc.WriteTo(b, net.UDPAddrFromAddrPort(to)); err != nil && !errors.Is(err, net.ErrClosed) {
		if op := (*net.OpError)(nil); errors.As(err, &op) {
			err = op.Err // the cause alone, without the addresses
		}
		t.logger.Printf("[WARN] cannot send gossip packets to %s: %v; each member needs an address that all others can reach: "+
			"check --gossip and --advertise on both peers", addr.Addr, err)
	}
	return now, nil
}

// WriteTo implements memberlist.Transport. memberlist calls WriteToAddress instead.
func (t *transport) WriteTo(b []byte, addr string) (time.Time, error) {
	return t.WriteToAddress(b, memberlist.Address{Addr: addr})
}

func (t *transport) PacketCh() <-chan *memberlist.Packet { return t.packet }

func (t *transport) StreamCh() <-chan net.Conn { return t.stream }

// DialTimeout implements memberlist.Transport. memberlist passes its timeout for reading and
// writing. That is too long for connecting, so dial has its own limit.
func (t *transport) DialTimeout(addr string, timeout time.Duration) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(t.ctx, timeout)
	defer cancel()
	c, err := t.dial(ctx, addr)
	if err != nil {
		return nil, err
	}
	return t.open(c, timeout, t.seal.dial)
}

// dial connects to addr. It gives up when ctx ends, at Shutdown, and after the dial timeout.
func (t *transport) dial(ctx context.Context, addr string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, t.tuning().DialTimeout)
	defer cancel()
	defer context.AfterFunc(t.ctx, cancel)()
	return t.net.Dial(ctx, network.Streams, addr)
}

func (t *transport) DialAddressTimeout(addr memberlist.Address, timeout time.Duration) (net.Conn, error) {
	return t.DialTimeout(addr.Addr, timeout)
}

// Shutdown closes the sockets and all connections, and waits for the readers.
func (t *transport) Shutdown() error {
	if t.ctx.Err() != nil {
		return nil
	}
	t.stop()
	err := errors.Join(t.pc.Close(), t.l.Close())
	t.wg.Wait()
	return err
}
