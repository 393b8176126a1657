package netns

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"peerlab.example/peerlab/internal/network/nat"
	"peerlab.example/peerlab/internal/testkit/need"
)

// patience limits the wait for something that must happen.
const patience = 30 * time.Second

// routedLab has alice and bob behind routers of one kind, and carol and dave without.
type routedLab struct {
	*Namespaces
	t        *testing.T
	passages chan nat.Packet
}

func startRouted(t *testing.T, kind nat.Kind, idle time.Duration) *routedLab {
	t.Helper()
	need.Programs(t, "nft")
	l := &routedLab{newLab(t, "alice", "bob", "carol", "dave"), t, make(chan nat.Packet, 1000)}
	routers := []nat.Router{{Peer: "alice", Kind: kind, Idle: idle}, {Peer: "bob", Kind: kind, Idle: idle}}
	l.AddRouters(routers, func(p nat.Packet) {
		select {
		case l.passages <- p:
		default:
		}
	})
	start(t, l.Namespaces)
	return l
}

func (l *routedLab) must(err error) {
	l.t.Helper()
	if err != nil {
		l.t.Fatal(err)
	}
}

// public returns a port at the address of a peer's router after some moves.
func (l *routedLab) public(name string, moves int, port uint16) netip.AddrPort {
	return netip.AddrPortFrom(nat.PublicAddr(l.Addr(name), moves), port)
}

// reported waits for a passage. Other packets may be let in before it, but none may be dropped.
func (l *routedLab) reported(want nat.Packet) {
	l.t.Helper()
	for timeout := time.After(patience); ; {
		select {
		case got := <-l.passages:
			if got == want {
				return
			}
			if got.Why != "" {
				l.t.Fatalf("reported: %v\nwant: %v", got, want)
			}
		case <-timeout:
			l.t.Fatalf("not reported: %v", want)
		}
	}
}

// socket is a UDP socket of a peer.
type socket struct {
	*net.UDPConn
	l    *routedLab
	peer string
	addr netip.AddrPort // with the peer's own address
}

func (l *routedLab) socket(peer string, port uint16) socket {
	l.t.Helper()
	s := socket{l: l, peer: peer, addr: netip.AddrPortFrom(l.Addr(peer), port)}
	l.must(inside(l.Namespace(peer), func() (err error) {
		s.UDPConn, err = net.ListenUDP("udp4", &net.UDPAddr{Port: int(port)})
		return err
	}))
	l.t.Cleanup(func() { _ = s.Close() })
	return s
}

func (s socket) send(to netip.AddrPort, text string) {
	s.l.t.Helper()
	_, err := s.WriteToUDPAddrPort([]byte(text), to)
	s.l.must(err)
}

// receive checks the text of the next datagram, and returns its source.
func (s socket) receive(want string) netip.AddrPort {
	s.l.t.Helper()
	b := make([]byte, 64<<10)
	s.l.must(s.SetReadDeadline(time.Now().Add(patience)))
	n, from, err := s.ReadFromUDPAddrPort(b)
	if err != nil || string(b[:n]) != want {
		s.l.t.Fatalf("%s received %.20q, want %.20q; error %v", s.peer, b[:n], want, err)
	}
	return from
}

// reaches sends a datagram that must arrive, and returns the source that the receiver sees.
func (s socket) reaches(receiver socket, at netip.AddrPort) netip.AddrPort {
	s.l.t.Helper()
	s.send(at, "hello")
	return receiver.receive("hello")
}

// meets sends a datagram to a peer behind a router, and checks what the router does with it.
func (s socket) meets(why nat.Reason, receiver socket, at netip.AddrPort) {
	s.l.t.Helper()
	if why == "" {
		s.reaches(receiver, at)
	} else {
		s.send(at, "to be dropped")
	}
	s.l.reported(nat.Packet{Router: receiver.peer, From: s.peer, To: receiver.peer, Address: at, Why: why})
}

// silent checks that nothing arrives for some time.
func silent(t *testing.T, conn net.Conn, d time.Duration) {
	t.Helper()
	_ = conn.SetReadDeadline(time.Now().Add(d))
	if n, err := conn.Read(make([]byte, 100)); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Fatalf("%s read %d bytes with error %v, want nothing", conn.LocalAddr(), n, err)
	}
}

func TestRouterKinds(t *testing.T) {
	t.Parallel()
	for kind, want := range map[nat.Kind]struct{ otherPort, otherHost nat.Reason }{
		nat.Open: {}, nat.Home: {nat.OtherPort, nat.Unasked}, nat.Strict: {nat.OtherPort, nat.Unasked},
	} {
		t.Run(string(kind), func(t *testing.T) {
			t.Parallel()
			l := startRouted(t, kind, nat.DefaultIdle)
			alice, carol, dave := l.socket("alice", 4000), l.socket("carol", 4000), l.socket("dave", 4000)
			kept := l.public("alice", 0, 4000)
			carol.meets(nat.Private, alice, alice.addr)
			carol.meets(nat.Unasked, alice, kept)

			mapped := alice.reaches(carol, carol.addr)
			carol.meets("", alice, mapped)
			carol.meets(nat.OtherPort, alice, l.public("alice", 0, 99))
			l.socket("carol", 4001).meets(want.otherPort, alice, mapped)
			dave.meets(want.otherHost, alice, mapped)
			if again := alice.reaches(carol, carol.addr); again != mapped {
				t.Errorf("the mapping changed from %s to %s", mapped, again)
			}
			third := l.socket("dave", 4001) // three random ports are hardly ever the same
			same := alice.reaches(dave, dave.addr) == mapped && alice.reaches(third, third.addr) == mapped
			if mapped.Addr() != kept.Addr() || same != (kind != nat.Strict) || same && mapped != kept {
				t.Errorf("alice is mapped to %s; the same for all destinations: %t", mapped, same)
			}

			large := strings.Repeat("fragment", 1000)
			alice.send(carol.addr, large)
			carol.send(carol.receive(large), large)
			alice.receive(large)

			l.must(l.ResetRouter(t.Context(), "alice", false))
			carol.meets(nat.Ended, alice, mapped)
			mapped = alice.reaches(carol, carol.addr)
			carol.meets("", alice, mapped)

			l.must(l.ResetRouter(t.Context(), "alice", true))
			carol.meets(nat.Moved, alice, mapped)
			carol.meets(nat.Private, alice, alice.addr)
			carol.meets(nat.Unasked, alice, l.public("alice", 1, mapped.Port()))
			if mapped = alice.reaches(carol, carol.addr); mapped.Addr() != l.public("alice", 1, 0).Addr() {
				t.Errorf("after a move, alice is mapped to %s", mapped)
			}
			carol.meets("", alice, mapped)
		})
	}
}

func TestRoutersLetPeersPunchAHole(t *testing.T) {
	t.Parallel()
	l := startRouted(t, nat.Home, nat.DefaultIdle)
	alice, bob := l.socket("alice", 4000), l.socket("bob", 5000)
	alice.meets(nat.Private, bob, bob.addr)
	alice.meets(nat.Unasked, bob, l.public("bob", 0, 5000))
	bob.meets("", alice, l.public("alice", 0, 4000))
	alice.meets("", bob, l.public("bob", 0, 5000))

	for _, ns := range l.namespaces() {
		out, err := run(t.Context(), "", "ip", "-4", "-n", ns, "neigh")
		if err != nil || strings.Count(out, "PERMANENT") != strings.Count(out, "\n") {
			t.Errorf("%s has neighbours that are not permanent; error %v\n%s", ns, err, out)
		}
	}
}

// TestRoutersSilentlyDrop checks broadcasts, multicast, hairpinning and unused public addresses.
func TestRoutersSilentlyDrop(t *testing.T) {
	t.Parallel()
	l := startRouted(t, nat.Open, nat.DefaultIdle)
	open := func(peer string) socket { return socket{listenUDP(t, l.Namespaces, peer), l, peer, netip.AddrPort{}} }
	alice, carol := open("alice"), open("carol")
	mapped := alice.reaches(carol, netip.AddrPortFrom(l.Addr("carol"), 9000))
	for _, host := range []string{"10.213.255.255", "255.255.255.255", "239.1.2.3", "100.100.0.3"} {
		to := netip.MustParseAddrPort(host + ":9000")
		alice.send(to, "from alice")
		carol.send(to, "from carol")
		if strings.HasSuffix(host, ".255") { // the sender hears itself
			alice.receive("from alice")
			carol.receive("from carol")
		}
	}
	alice.send(mapped, "hairpin")
	alice.reaches(carol, netip.AddrPortFrom(l.Addr("carol"), 9000))
	carol.meets("", alice, mapped)

	for _, ns := range l.namespaces() {
		counters, err := run(t.Context(), "", "ip", "netns", "exec", ns, "cat", "/proc/net/snmp")
		if err != nil || strings.Contains(counters, "IcmpMsg:") { // the line is missing before the first message
			t.Errorf("%s has sent or received ICMP; error %v\n%s", ns, err, counters)
		}
	}
}

func TestRoutersEndIdleUDP(t *testing.T) {
	t.Parallel()
	const idle = 2 * time.Second
	l := startRouted(t, nat.Open, idle)
	carol, dave := l.socket("carol", 4000), l.socket("dave", 4000)
	quiet, talking, listening := l.socket("alice", 1), l.socket("alice", 2), l.socket("alice", 3)
	for _, s := range []socket{quiet, talking, listening} {
		s.reaches(carol, carol.addr)
	}
	for range 11 {
		talking.reaches(carol, carol.addr)
		carol.reaches(listening, l.public("alice", 0, 3))
		silent(t, quiet, idle/10)
	}
	dave.meets("", talking, l.public("alice", 0, 2))
	dave.meets("", listening, l.public("alice", 0, 3))
	dave.meets(nat.Ended, quiet, l.public("alice", 0, 1))
	carol.meets(nat.Ended, quiet, l.public("alice", 0, 1))
}

// TestRoutersDoNotWaitForReports floods a router whose reports are stuck.
func TestRoutersDoNotWaitForReports(t *testing.T) {
	t.Parallel()
	need.Programs(t, "nft")
	l, stuck := &routedLab{Namespaces: newLab(t, "alice", "carol"), t: t}, make(chan struct{})
	defer close(stuck)
	l.AddRouters([]nat.Router{{Peer: "alice", Kind: nat.Home, Idle: nat.DefaultIdle}}, func(nat.Packet) { <-stuck })
	start(t, l.Namespaces)
	alice, carol := l.socket("alice", 4000), l.socket("carol", 4000)
	for range 20_000 {
		carol.send(alice.addr, "flood")
	}
	carol.reaches(alice, alice.reaches(carol, carol.addr))
}

func TestRouterErrors(t *testing.T) {
	t.Parallel()
	unstarted, err := New([]string{"alice"}, zerolog.Nop())
	if err != nil {
		t.Fatal(err)
	}
	if err := unstarted.ResetRouter(t.Context(), "alice", false); !errors.Is(err, net.ErrClosed) {
		t.Errorf("before Start: got %v, want net.ErrClosed", err)
	}
	l := startRouted(t, nat.Home, nat.DefaultIdle)
	for _, name := range []string{"carol", "nobody"} {
		if err := l.ResetRouter(t.Context(), name, true); fmt.Sprint(err) != name+" is not behind a router" {
			t.Errorf("%s: got %v", name, err)
		}
	}
	if err := CheckRouters(t.Context()); err != nil {
		t.Errorf("CheckRouters: %v", err)
	}
}
