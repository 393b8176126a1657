package netns

import (
	"context"
	"net"
	"strings"
	"testing"
	"time"
)

// listenUDP opens port 9000 of a peer, for broadcasts and the multicast group 239.1.2.3, too.
func listenUDP(t *testing.T, l *Namespaces, name string) (conn *net.UDPConn) {
	t.Helper()
	err := inside(l.Namespace(name), func() (err error) {
		conn, err = net.ListenMulticastUDP("udp4", nil, &net.UDPAddr{IP: net.IPv4(239, 1, 2, 3), Port: 9000})
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	return conn
}

// arrivals sends n datagrams from alice to a host, and returns how many of them bob receives. Carol
// sends a last one, which ends the count.
func arrivals(t *testing.T, l *Namespaces, bob *net.UDPConn, host string, n int) (got int) {
	t.Helper()
	alice := dialEcho(t, l, "alice", host+":9000")
	for range n {
		if _, err := alice.Write([]byte("a")); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := dialEcho(t, l, "carol", "10.213.0.4:9000").Write([]byte("c")); err != nil {
		t.Fatal(err)
	}
	_ = bob.SetReadDeadline(time.Now().Add(30 * time.Second))
	for b := make([]byte, 1); ; got++ {
		if _, err := bob.Read(b); err != nil {
			t.Fatal(err)
		}
		if b[0] == 'c' {
			return got
		}
	}
}

func TestFaultsReachBroadcasts(t *testing.T) {
	t.Parallel()
	l := startLab(t, "alice", "bob", "carol")
	bob := listenUDP(t, l, "bob")
	for _, tt := range []struct {
		rule     string
		min, max int // of 100
	}{
		{"partition alice | bob", 0, 0},
		{"partition bob -> alice", 90, 100},
		{"partition alice | bob on rpc", 90, 100},
		{"loss 100% alice -> bob", 0, 0},
		{"loss 50% alice -> bob on packets", 15, 85},
		{"loss 100% alice -> bob on streams,rpc", 90, 100},
	} {
		set(t, l, tt.rule)
		for _, host := range []string{"10.213.0.4", "10.213.255.255", "255.255.255.255", "239.1.2.3"} {
			if got := arrivals(t, l, bob, host, 100); got < tt.min || got > tt.max {
				t.Errorf("%s: %d of 100 datagrams to %s arrived, want %d to %d", tt.rule, got, host, tt.min, tt.max)
			}
		}
	}
}

func TestLossOfTCP(t *testing.T) {
	t.Parallel()
	l := startLab(t, "alice", "bob")
	gossip, other := startEcho(t, l, "bob", GossipPort), startEcho(t, l, "bob", RPCPort)
	for _, tt := range []struct{ channel, lost, free string }{{"streams", gossip, other}, {"rpc", other, gossip}} {
		set(t, l, "loss 100% alice | bob on "+tt.channel)
		for addr, wait := range map[string]time.Duration{tt.lost: 100 * time.Millisecond, tt.free: 30 * time.Second} {
			ctx, stop := context.WithTimeout(t.Context(), wait)
			conn, err := l.Dial(ctx, "alice", addr)
			stop()
			if err == nil {
				conn.Close()
			}
			if (err == nil) != (addr == tt.free) {
				t.Errorf("loss on %s: dial %s: %v", tt.channel, addr, err)
			}
		}
	}
}

// TestNoLinkLocalAddress checks that IPv6 offers no way around faults.
func TestNoLinkLocalAddress(t *testing.T) {
	t.Parallel()
	l := startLab(t, "alice")
	out, err := run(t.Context(), "", "ip", "-n", l.Namespace("alice"), "address", "show", "dev", "eth0")
	if err != nil || strings.Contains(out, "inet6") {
		t.Errorf("want no IPv6 address; got error %v:\n%s", err, out)
	}
}
