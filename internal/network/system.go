package network

import (
	"context"
	"fmt"
	"net"
	"strconv"
	"sync"
	"syscall"
	"time"
)

// System is the network of the operating system: UDP for packets, TCP for everything else. It never
// uses a proxy. 127.0.0.1 means ::1 on a machine that has no other loopback address.
func System() Network { return system{} }

type system struct{}

// tcpUserTimeout limits how long data may stay unacknowledged, or wait because the other end reads
// nothing. After that, the connection is closed (RFC 5482, TCP_USER_TIMEOUT in tcp(7)). By default,
// Linux tries for a quarter of an hour. The limit is longer than the probe timeout and the dial
// timeout of the gossip profile wan.
const tcpUserTimeout = 10 * time.Second

func (system) ListenPacket(ctx context.Context, addr string) (net.PacketConn, error) {
	if err := CheckReal(); err != nil {
		return nil, err
	}
	var c net.ListenConfig
	pc, err := c.ListenPacket(ctx, "udp", withLoopback(addr))
	if u, ok := pc.(*net.UDPConn); ok {
		return newUDPConn(u), nil
	}
	return pc, explainBind(addr, err)
}

func (system) Listen(ctx context.Context, addr string) (net.Listener, error) {
	if err := CheckReal(); err != nil {
		return nil, err
	}
	c := net.ListenConfig{Control: giveUpUnacked} // accepted connections inherit it
	// Without Multipath TCP, because the function strangers, which looks for listeners that bypass
	// System, could not read the options of such a socket.
	c.SetMultipathTCP(false)
	l, err := c.Listen(ctx, "tcp", withLoopback(addr))
	if err != nil {
		return nil, explainBind(addr, err)
	}
	return systemInbound().listen(l), nil
}

// ReservePort replaces the port 0 in addr by a free one, and keeps the system from picking that port
// for other sockets until release is called. A server can thus close its listener, and get the same
// port again. Connections are refused in between.
//
// That works only for System on Linux. Otherwise, and after errors, which Listen then reports, it
// returns addr.
func ReservePort(n Network, addr string) (reserved string, release func()) {
	if host, port, _ := net.SplitHostPort(addr); n == System() && port == "0" && CheckReal() == nil {
		if port, release, err := bindFreePort(withLoopback(addr)); err == nil {
			return net.JoinHostPort(host, strconv.Itoa(port)), release
		}
	}
	return addr, func() {}
}

// systemInbound limits all listeners of this process, since they share its file descriptors. A
// quarter remains for files and for outgoing connections.
var systemInbound = sync.OnceValue(func() *inboundLimiter { return newInboundLimiter(maxDescriptors() / 4 * 3) })

// explainBind explains the error "address already in use" for port 0: all ports are in use.
func explainBind(addr string, err error) error {
	if _, port, _ := net.SplitHostPort(addr); port == "0" && isErrno(err, syscall.EADDRINUSE) {
		return fmt.Errorf("%w: every port that the system may choose is in use", err)
	}
	return err
}

func (system) Dial(ctx context.Context, _ Channel, addr string) (net.Conn, error) {
	if err := CheckReal(); err != nil {
		return nil, err
	}
	d := net.Dialer{Control: giveUpUnacked}
	return d.DialContext(ctx, "tcp", withLoopback(addr))
}
