package netns

import (
	"context"
	"errors"
	"io"
	"net"
	"net/netip"
	"syscall"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/network/nat"
)

// connect opens a TCP connection to a port, and returns both ends.
func (l *routedLab) connect(client, server network.Network, at netip.Addr, port uint16) (dialed, accepted net.Conn) {
	l.t.Helper()
	ctx, stop := context.WithTimeout(l.t.Context(), patience)
	defer stop()
	ln, err := server.Listen(ctx, netip.AddrPortFrom(at, port).String())
	l.must(err)
	defer ln.Close()
	dialed, err = client.Dial(ctx, network.RPC, ln.Addr().String())
	l.must(err)
	l.t.Cleanup(func() { _ = dialed.Close() })
	accepted, err = ln.Accept()
	l.must(err)
	l.t.Cleanup(func() { _ = accepted.Close() })
	return dialed, accepted
}

// call connects alice to a port of carol.
func (l *routedLab) call(port uint16) (alice, carol net.Conn) {
	l.t.Helper()
	return l.connect(l.Network("alice"), l.Network("carol"), l.Addr("carol"), port)
}

func remote(conn net.Conn) netip.AddrPort { return netip.MustParseAddrPort(conn.RemoteAddr().String()) }

// pass writes a byte at one end of a connection, and reads it at the other.
func (l *routedLab) pass(from, to net.Conn) {
	l.t.Helper()
	_, err := from.Write([]byte("x"))
	l.must(errors.Join(err, to.SetReadDeadline(time.Now().Add(patience))))
	_, err = io.ReadFull(to, make([]byte, 1))
	l.must(err)
}

// resets checks that alice's router answers her next segment with a reset.
func (l *routedLab) resets(alice net.Conn) {
	l.t.Helper()
	_, err := alice.Write([]byte("x"))
	l.must(errors.Join(err, alice.SetReadDeadline(time.Now().Add(patience))))
	if _, err := alice.Read(make([]byte, 1)); !errors.Is(err, syscall.ECONNRESET) {
		l.t.Fatalf("got %v, want a reset", err)
	}
	l.reported(nat.Packet{Router: "alice", From: "alice", To: "carol", TCP: true, Address: remote(alice), Why: nat.Ended})
}

func TestRoutersEndTCP(t *testing.T) {
	t.Parallel()
	for why, move := range map[nat.Reason]bool{nat.Ended: false, nat.Moved: true} {
		t.Run(string(why), func(t *testing.T) {
			t.Parallel()
			l := startRouted(t, nat.Strict, nat.DefaultIdle)
			alice, carol := l.call(0)
			inward := nat.Packet{Router: "alice", From: "carol", To: "alice", TCP: true, Address: remote(carol)}
			l.reported(inward)
			toHub, atHub := l.connect(l.Network("alice"), l.HubNetwork(), l.HubAddr(), 0)
			fromHub, atAlice := l.connect(l.HubNetwork(), l.Network("alice"), l.Addr("alice"), 0)
			if got := remote(atHub).Addr(); got != l.Addr("alice") {
				t.Errorf("the coordinator sees %s, not alice's own address", got)
			}

			l.must(l.ResetRouter(t.Context(), "alice", move))
			l.pass(toHub, atHub)
			l.pass(fromHub, atAlice)
			l.resets(alice)
			l.pass(l.call(0))
			_, err := carol.Write([]byte("x"))
			l.must(err)
			inward.Why = why
			l.reported(inward)
			silent(t, carol, 50*time.Millisecond)
		})
	}
}

func TestRoutersEndIdleTCP(t *testing.T) {
	t.Parallel()
	const idle = 2 * time.Second
	l := startRouted(t, nat.Home, idle)
	quiet, _ := l.call(0)
	alice, carol := l.call(0)
	for range 11 {
		l.pass(carol, alice)
		silent(t, quiet, idle/10)
	}
	l.pass(alice, carol)
	l.resets(quiet)
}

// TestRoutersRefuseSimultaneousOpen lets two peers call each other between the same two ports.
func TestRoutersRefuseSimultaneousOpen(t *testing.T) {
	t.Parallel()
	l := startRouted(t, nat.Open, nat.DefaultIdle)
	for _, peers := range [][2]string{{"alice", "bob"}, {"bob", "alice"}} {
		from, to, at := peers[0], peers[1], l.public(peers[1], 0, 4000)
		// Unlike Dial, this sends exactly one SYN.
		l.must(inside(l.Namespace(from), func() error {
			fd, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM|syscall.SOCK_NONBLOCK|syscall.SOCK_CLOEXEC, 0)
			if err != nil {
				return err
			}
			defer func() { _ = syscall.Close(fd) }()
			if err := syscall.Bind(fd, &syscall.SockaddrInet4{Port: 4000}); err != nil {
				return err
			}
			_ = syscall.Connect(fd, &syscall.SockaddrInet4{Addr: at.Addr().As4(), Port: 4000}) // in progress
			return nil
		}))
		l.reported(nat.Packet{Router: to, From: from, To: to, TCP: true, Address: at, Why: nat.Incoming})
	}
}

func TestRoutersPassARefusal(t *testing.T) {
	t.Parallel()
	l := startRouted(t, nat.Home, nat.DefaultIdle)
	if _, err := l.Dial(t.Context(), "alice", "carol:4000"); !errors.Is(err, syscall.ECONNREFUSED) {
		t.Errorf("got %v, want a refusal", err)
	}
}
