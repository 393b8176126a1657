package netns

import (
	"io"
	"net"
	"net/netip"
	"slices"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/network/nat"
	"peerlab.example/peerlab/internal/testkit/need"
)

// punched returns sockets of alice and bob that reach each other, after alice's router has moved.
func (l *routedLab) punched() (alice, bob socket, atAlice, atBob netip.AddrPort) {
	l.t.Helper()
	l.must(l.ResetRouter(l.t.Context(), "alice", true))
	alice, bob = l.socket("alice", 4000), l.socket("bob", 4000)
	atAlice, atBob = l.public("alice", 1, 4000), l.public("bob", 0, 4000)
	alice.meets(nat.Unasked, bob, atBob)
	bob.meets("", alice, atAlice)
	return alice, bob, atAlice, atBob
}

// TestFaultsOutsideOfRouters checks that a lost packet makes a mapping at the sender's router, and
// never reaches the receiver's router.
func TestFaultsOutsideOfRouters(t *testing.T) {
	t.Parallel()
	for _, fault := range []string{"partition", "loss 100%"} {
		t.Run(fault, func(t *testing.T) {
			t.Parallel()
			l := startRouted(t, nat.Home, nat.DefaultIdle)
			alice, bob, carol := l.socket("alice", 4000), l.socket("bob", 4000), l.socket("carol", 4000)
			set(t, l.Namespaces, fault+" alice -> bob", fault+" alice -> carol", fault+" carol -> bob")
			for moves := range 2 {
				atAlice, atBob := l.public("alice", moves, 4000), l.public("bob", moves, 4000)
				for _, to := range []netip.AddrPort{atBob, bob.addr} {
					alice.send(to, "lost")
					carol.send(to, "lost")
				}
				alice.send(carol.addr, "lost")
				bob.meets("", alice, atAlice)
				carol.meets("", alice, atAlice)
				bob.reaches(carol, carol.addr)
				l.socket("dave", 0).meets(nat.Unasked, bob, atBob) // the first drop at bob's router
				l.must(l.ResetRouter(t.Context(), "alice", true))
				l.must(l.ResetRouter(t.Context(), "bob", true))
			}
			set(t, l.Namespaces)
			alice.reaches(carol, carol.addr)
		})
	}
}

func TestChannelsAndBandwidthThroughRouters(t *testing.T) {
	t.Parallel()
	l := startRouted(t, nat.Strict, nat.DefaultIdle)
	l.must(l.ResetRouter(t.Context(), "alice", true))
	gossip, gossipAtCarol := l.call(GossipPort)
	alice, carol := l.call(RPCPort)
	const size = 100_000
	set(t, l.Namespaces, "partition carol -> alice on streams", "bandwidth 250KB/s alice -> carol on rpc")
	began := time.Now()
	go func() { _, _ = alice.Write(make([]byte, size)) }() // ends when the data is read
	l.must(carol.SetReadDeadline(began.Add(patience)))
	_, err := io.ReadFull(carol, make([]byte, size))
	l.must(err)
	if took := time.Since(began); took < 300*time.Millisecond {
		t.Errorf("%d bytes at 250 KB/s took only %s", size, took)
	}
	_, err = gossipAtCarol.Write([]byte("x"))
	l.must(err)
	l.pass(carol, alice)
	silent(t, gossip, 50*time.Millisecond)
}

func TestNetemThroughRouters(t *testing.T) {
	t.Parallel()
	l := startRouted(t, nat.Home, nat.DefaultIdle)
	need.Kernel[error](t, Probe(t.Context()).Delay)
	alice, bob, atAlice, atBob := l.punched()

	set(t, l.Namespaces, "latency 100ms alice | bob")
	began := time.Now()
	alice.reaches(bob, atBob)
	bob.reaches(alice, atAlice)
	if took := time.Since(began); took < 200*time.Millisecond {
		t.Errorf("with a latency of 100 ms, a round trip took only %s", took)
	}

	set(t, l.Namespaces, "duplicate 100% alice -> bob")
	alice.reaches(bob, atBob)
	bob.receive("hello")

	set(t, l.Namespaces, "reorder 50% alice -> bob")
	order := make([]byte, 100)
	for i := range order {
		alice.send(atBob, string(rune(i)))
	}
	for i := range order {
		_, err := bob.Read(order[i : i+1])
		l.must(err)
	}
	if slices.IsSorted(order) {
		t.Error("no datagram was reordered")
	}

	// Late and repeated segments must not look like those of a connection whose mapping has ended.
	set(t, l.Namespaces, "reorder 20% alice | carol", "duplicate 20% alice | carol", "loss 2% alice | carol")
	client, server := l.call(0)
	go func() { _, _ = server.Write(make([]byte, 300_000)) }() // ends when the data is read
	l.must(client.SetReadDeadline(time.Now().Add(patience)))
	_, err := io.ReadFull(client, make([]byte, 300_000))
	l.must(err)
	l.pass(client, server)
	l.socket("dave", 0).meets(nat.Unasked, alice, atAlice) // the first drop
}

func TestLinksBehindRouters(t *testing.T) {
	t.Parallel()
	l := startRouted(t, nat.Strict, nat.DefaultIdle)
	l.must(l.SetLinks(t.Context(), network.Links{Own: map[string]network.Link{"alice": {Up: 250_000, Down: 250_000}}}))
	l.must(l.ResetRouter(t.Context(), "alice", true))
	set(t, l.Namespaces) // a heal leaves the links
	alice, carol := l.call(RPCPort)
	const size = 100_000
	for _, ends := range [][2]net.Conn{{alice, carol}, {carol, alice}} {
		began := time.Now()
		go func() { _, _ = ends[0].Write(make([]byte, size)) }() // ends when the data is read
		l.must(ends[1].SetReadDeadline(began.Add(patience)))
		_, err := io.ReadFull(ends[1], make([]byte, size))
		l.must(err)
		if took := time.Since(began); took < 350*time.Millisecond {
			t.Errorf("%d bytes from %s at 250 KB/s took only %s", size, ends[0].LocalAddr(), took)
		}
	}
}
