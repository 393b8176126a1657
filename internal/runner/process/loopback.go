package process

import (
	"context"
	"errors"
	"math/rand/v2"
	"net"
	"os/exec"
	"strconv"
	"sync"

	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/testcoord/crew"
)

// loopback is the Network of machines that share the loopback address.
type loopback struct {
	ip string

	mu    sync.Mutex
	ports map[string]int // guarded by mu; of each peer
	start int            // where the search for ports begins
	tried int            // guarded by mu; the number of ports that it has passed
}

// The ports of peers are below those that systems give to sockets with port 0, so that no connection
// takes one while its program is not running.
const firstPort, portCount = 10_000, 22_000

// maxPeers leaves some of these ports to other programs.
const maxPeers = 20_000

// newLoopback finds a free port for each peer.
func newLoopback(peers []string) (*loopback, error) {
	l := &loopback{ip: network.Loopback(), ports: map[string]int{}, start: rand.N(portCount)}
	for _, name := range peers {
		if err := l.add(name); err != nil {
			return nil, err
		}
	}
	return l, nil
}

// add finds a free port for a peer.
func (l *loopback) add(name string) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	for l.tried < portCount {
		l.tried++
		if port := firstPort + (l.start+l.tried)%portCount; l.isFree(port) {
			l.ports[name] = port
			return nil
		}
	}
	return errors.New("too few ports are free on " + l.ip)
}

// port returns the port of a peer, or 0.
func (l *loopback) port(name string) int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.ports[name]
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
	return crew.Addresses{Host: l.ip, Port: l.port(name)}
}

func (*loopback) Command(_ string, cmd *exec.Cmd) (*exec.Cmd, error) { return cmd, nil }

// Dial takes the name of a peer with the caller's own port for the port of that peer. So bob:$PORT
// reaches bob, as it does where all machines have the same port.
func (l *loopback) Dial(ctx context.Context, name, addr string) (net.Conn, error) {
	if host, port, err := net.SplitHostPort(addr); err == nil && l.port(host) != 0 {
		if port == strconv.Itoa(l.port(name)) {
			port = strconv.Itoa(l.port(host))
		}
		addr = net.JoinHostPort(l.ip, port)
	}
	return new(net.Dialer).DialContext(ctx, "tcp", addr)
}

func (*loopback) Unplug(string) error { return errors.ErrUnsupported }
func (*loopback) PlugIn(string) error { return errors.ErrUnsupported }
