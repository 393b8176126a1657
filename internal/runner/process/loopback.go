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

// loopback is the Network of machines that share the loopback address. They differ only in their
// ports. So when a suite moves a peer to another address, the peer gets other ports. A crew.Address
// is the logical name of such an address, and crew.Addresses has its real host and ports.
type loopback struct {
	ip    string
	moves bool // whether the suite moves peers

	mu        sync.Mutex
	addresses map[crew.Address]crew.Addresses // guarded by mu; the host and ports of each address
	current   map[string]crew.Address         // guarded by mu; the address that each peer has now
	start     int                             // where the search for ports begins
	tried     int                             // guarded by mu; how many ports the search has tried
}

// The ports of peers are below the ephemeral range, so that no outgoing connection takes one while
// its peer is down.
const firstPort, portCount = 10_000, 22_000

// maxPeers leaves some of these ports to other programs.
const maxPeers = 20_000

// newLoopback finds free ports for each peer. moves is set if peers may move.
func newLoopback(peers []string, moves bool) (*loopback, error) {
	l := &loopback{
		ip: network.Loopback(), moves: moves, start: rand.N(portCount),
		addresses: map[crew.Address]crew.Addresses{}, current: map[string]crew.Address{},
	}
	for _, name := range peers {
		if err := l.Move(name, crew.Address{Peer: name}); err != nil {
			return nil, err
		}
	}
	return l, nil
}

// Move gives a peer the ports of an address. It finds free ones for an address that is new.
func (l *loopback) Move(name string, to crew.Address) (err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if _, known := l.addresses[to]; !known {
		place := crew.Addresses{Host: l.ip}
		place.Port, err = l.freePort()
		if err != nil {
			return err
		}
		// If peers move, the address also gets a fixed gossip port, so that a peer that takes over
		// the address takes over that port too.
		if l.moves {
			gossipPort, err := l.freePort()
			if err != nil {
				return err
			}
			place.Gossip = net.JoinHostPort(l.ip, strconv.Itoa(gossipPort))
		}
		l.addresses[to] = place
	}
	l.current[name] = to
	return nil
}

// freePort returns a port that the run has not used yet. The caller holds the lock.
func (l *loopback) freePort() (int, error) {
	for l.tried < portCount {
		l.tried++
		if port := firstPort + (l.start+l.tried)%portCount; l.isFree(port) {
			return port, nil
		}
	}
	return 0, errors.New("too few ports are free on " + l.ip)
}

// port returns the port of a peer, or 0.
func (l *loopback) port(name string) int { return l.Addresses(name).Port }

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
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.addresses[l.current[name]]
}

func (*loopback) Command(_ string, cmd *exec.Cmd) (*exec.Cmd, error) { return cmd, nil }

// Dial connects to addr on behalf of a peer. The host may be a peer's name. Here each peer has a
// different $PORT, so the caller's own port is translated to that of the target. Thus bob:$PORT
// reaches bob, as it does with runners where all machines have the same port.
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
