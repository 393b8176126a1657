package process

import (
	"context"
	"errors"
	"math/rand/v2"
	"net"
	"os/exec"
	"strconv"

	"peerlab.example/peerlab/internal/testcoord/crew"
)

const loopbackIP = "127.0.0.1"

// loopback is the Network of machines that share the loopback address. It has the port of each peer.
type loopback map[string]int

// newLoopback finds a free port for each peer. The ports are below those that systems give to sockets
// with port 0, so that no connection takes one while its program is not running.
func newLoopback(peers []string) (loopback, error) {
	const first, count = 10_000, 22_000
	ports, start := loopback{}, rand.N(count)
	for i := 0; i < count && len(ports) < len(peers); i++ {
		if port := first + (start+i)%count; isFree(port) {
			ports[peers[len(ports)]] = port
		}
	}
	if len(ports) < len(peers) {
		return nil, errors.New("too few ports are free on " + loopbackIP)
	}
	return ports, nil
}

func isFree(port int) bool {
	addr := net.JoinHostPort(loopbackIP, strconv.Itoa(port))
	tcp, err := net.Listen("tcp", addr)
	if err != nil {
		return false
	}
	defer func() { _ = tcp.Close() }()
	udp, err := net.ListenPacket("udp", addr)
	return err == nil && udp.Close() == nil
}

func (l loopback) Addresses(name string) crew.Addresses {
	return crew.Addresses{Host: loopbackIP, Port: l[name]}
}

func (loopback) Command(_ string, cmd *exec.Cmd) (*exec.Cmd, error) { return cmd, nil }

func (l loopback) Dial(ctx context.Context, _, addr string) (net.Conn, error) {
	if host, port, err := net.SplitHostPort(addr); err == nil && l[host] != 0 {
		addr = net.JoinHostPort(loopbackIP, port)
	}
	return new(net.Dialer).DialContext(ctx, "tcp", addr)
}
