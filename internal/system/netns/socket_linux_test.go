package netns

import (
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"slices"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/network/nat"
	"peerlab.example/peerlab/internal/testkit/need"
)

// dialFrom opens a socket in the namespace of a peer.
func dialFrom(t *testing.T, l *Namespaces, name, protocol, addr string) (c net.Conn, err error) {
	t.Helper()
	err = inside(l.Namespace(name), func() (err error) {
		c, err = net.DialTimeout(protocol, addr, time.Minute)
		return err
	})
	if err == nil {
		t.Cleanup(func() { _ = c.Close() })
	}
	return c, err
}

// connectTo returns both ends of a connection from alice to a port of bob.
func connectTo(t *testing.T, l *Namespaces, port int) (near, far net.Conn) {
	t.Helper()
	addr := fmt.Sprintf("%s:%d", l.Addr("bob"), port)
	ln, err := l.Network("bob").Listen(t.Context(), addr)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = ln.Close() }()
	if near, err = dialFrom(t, l, "alice", "tcp", addr); err == nil {
		far, err = ln.Accept()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = far.Close() })
	return near, far
}

// readByte returns the error of a read.
func readByte(c net.Conn) error {
	_ = c.SetReadDeadline(time.Now().Add(time.Minute))
	_, err := io.ReadFull(c, make([]byte, 1))
	return err
}

// TestUnreachable checks which sends of alice find no route. Nobody listens, so the others are refused.
func TestUnreachable(t *testing.T) {
	t.Parallel()
	l := startLab(t, "alice", "bob", "carol")
	need.Provided(t, Probe(t.Context()).Route)
	bob := l.Addr("bob").String()
	for rule, want := range map[string][]string{
		"unreachable alice | *":                  {"packets", "streams", "rpc"},
		"unreachable alice -> bob on packets":    {"packets"},
		"unreachable on streams":                 {"streams"},
		"unreachable bob | alice on rpc,packets": {"packets", "rpc"},
		"unreachable alice | * except alice bob": nil,
	} {
		set(t, l, rule)
		var got []string
		for _, try := range [][3]string{{"packets", "udp", "7946"}, {"streams", "tcp", "7946"}, {"rpc", "tcp", "7000"}} {
			_, err := dialFrom(t, l, "alice", try[1], net.JoinHostPort(bob, try[2]))
			if errors.Is(err, unix.EHOSTUNREACH) {
				got = append(got, try[0])
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: got errors for %q, want %q", rule, got, want)
		}
	}
}

// TestUnreachableOpenSockets checks that packets fail, while a connection only stalls.
func TestUnreachableOpenSockets(t *testing.T) {
	t.Parallel()
	l := startLab(t, "alice", "bob")
	need.Provided(t, Probe(t.Context()).Route)
	near, far := connectTo(t, l, 7000)
	packets, err := dialFrom(t, l, "alice", "udp", far.LocalAddr().String())
	if err != nil {
		t.Fatal(err)
	}
	set(t, l, "unreachable alice | bob")
	if _, err := packets.Write([]byte("x")); !errors.Is(err, unix.EHOSTUNREACH) {
		t.Errorf("a packet: got the error %v, want no route", err)
	}
	if _, err := near.Write([]byte("x")); err != nil {
		t.Errorf("a connection: %v", err)
	}
	set(t, l)
	if _, err := packets.Write([]byte("x")); err != nil || readByte(far) != nil {
		t.Errorf("after the fault: the packet has the error %v, or the byte has not come", err)
	}
}

func TestUnreachableBehindRouters(t *testing.T) {
	t.Parallel()
	l := newLab(t, "alice", "bob")
	need.Provided(t, errors.Join(CheckRouters(t.Context()), Probe(t.Context()).Route))
	l.AddRouters([]nat.Router{{Peer: "alice", Kind: nat.Home, Idle: nat.DefaultIdle}}, func(nat.Packet) {})
	start(t, l)
	set(t, l, "unreachable alice | bob")
	for from, to := range map[string]netip.Addr{"alice": l.Addr("bob"), "bob": nat.PublicAddr(l.Addr("alice"), 0)} {
		if _, err := dialFrom(t, l, from, "udp", to.String()+":7000"); !errors.Is(err, unix.EHOSTUNREACH) {
			t.Errorf("at %s: got the error %v, want no route", from, err)
		}
	}
}

func TestResetConnection(t *testing.T) {
	t.Parallel()
	l := startLab(t, "alice", "bob")
	need.Provided(t, Probe(t.Context()).Reset)
	near, far := connectTo(t, l, 7000)
	spared, sparedFar := connectTo(t, l, GossipPort)
	rule, _ := network.ParseReset("reset alice | * on rpc")
	for _, want := range []string{"bob", ""} {
		if got, err := l.ResetConnection(t.Context(), "alice", rule, 1); got != want || err != nil {
			t.Fatalf("got %q and the error %v, want %q", got, err, want)
		}
	}
	if here, there := readByte(near), readByte(far); !errors.Is(here, unix.ECONNABORTED) || !errors.Is(there, unix.ECONNRESET) {
		t.Errorf("got the errors %v and %v, want an abort and a reset", here, there)
	}
	if _, err := spared.Write([]byte("x")); err != nil || readByte(sparedFar) != nil {
		t.Errorf("the other connection is broken; its write has the error %v", err)
	}
	connectTo(t, l, 7000)
}
