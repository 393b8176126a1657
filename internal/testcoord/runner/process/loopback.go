package process

import (
	"context"
	"errors"
	"math/rand/v2"
	"net"
	"os/exec"
	"strconv"

	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/testcoord/crew"
)

// loopback is the Network of machines that share the loopback address.
type loopback struct {
	ip    string
	ports map[string]int // of each peer
}

// newLoopback finds a free port for each peer. The ports are below those that systems give to sockets
// with port 0, so that no connection takes one while its program is not running.
func newLoopback(peers []string) (*loopback, error) {
	const first, count = 10_000, 22_000
	l, start := &loopback{ip: network.Loopback(), ports: map[string]int{}}, rand.N(count)
	for i := 0; i < count && len(l.ports) < len(peers); i++ {
		if port := first + (start+i)%count; l.isFree(port) {
			l.ports[peers[len(l.ports)]] = port
		}
	}
	if len(l.ports) < len(peers) {
		return nil, errors.New("too few ports are free on " + l.ip)
	}
	return l, nil
}

func (l *loopback) isFree(port int) bool {
	addr := net.JoinHostPort(l.ip, strconv.Itoa(port))
	tcp, err := net.Listen("tcp", addr)
	if err != nil {
		return false
	}
	defer func() { _ = tcp.Close() }()
	udp, err := net.ListenPacket("udp", addr)
	return err == nil && udp.Close() == nil
}

func (l *loopback) Addresses(name string) crew.Addresses {
	return crew.Addresses{Host: l.ip, Port: l.ports[name]}
}

func (*loopback) Command(_ string, cmd *exec.Cmd) (*exec.Cmd, error) { return cmd, nil }

// Dial takes the name of a peer with the caller's own port for the port of that peer. So bob:$PORT
// reaches bob, as it does where all machines have the same port.
func (l *loopback) Dial(ctx context.Context, name, addr string) (net.Conn, error) {
	if host, port, err := net.SplitHostPort(addr); err == nil && l.ports[host] != 0 {
		if port == strconv.Itoa(l.ports[name]) {
			port = strconv.Itoa(l.ports[host])
		}
		addr = net.JoinHostPort(l.ip, port)
	}
	return new(net.Dialer).DialContext(ctx, "tcp", addr)
}
