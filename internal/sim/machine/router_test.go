package machine

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/network/nat"
)

var spared = netip.MustParseAddr("10.255.0.1")

// behind puts a machine behind a router, and returns the reasons for its drops.
func behind(w *World, ip netip.Addr, kind nat.Kind, idle time.Duration) *[]nat.Reason {
	drops := &[]nat.Reason{}
	w.AddRouter(ip, spared, nat.Router{Peer: peers[ip], Kind: kind, Idle: idle})
	w.Routed = func(_ *World, r Routed) {
		if r.Why != "" {
			*drops = append(*drops, r.Why)
		}
	}
	return drops
}

func TestRouterMapsAndFilters(t *testing.T) {
	at := netip.AddrPortFrom
	own, server, stranger := at(alice, 4000), at(bob, 4000), at(carol, 4000)
	for kind, want := range map[nat.Kind]struct {
		samePort            bool
		otherPort, stranger nat.Reason
	}{
		nat.Open:   {true, "", ""},
		nat.Home:   {true, nat.OtherPort, nat.Unasked},
		nat.Strict: {false, nat.OtherPort, nat.Unasked},
	} {
		t.Run(string(kind), func(t *testing.T) {
			w := newLab(t, 1).World
			drops := behind(w, alice, kind, time.Minute)
			check := func(what string, w *World, from, to netip.AddrPort, want nat.Reason) {
				t.Helper()
				*drops = nil
				got, ok := w.natInbound(from, to, UDP)
				if ok != (want == "") || ok && got != own || !ok && !slices.Equal(*drops, []nat.Reason{want}) {
					t.Errorf("%s: got %s, %t and the drops %q, want %q", what, got, ok, *drops, want)
				}
			}
			public := w.natOutbound(own, server)
			check("an answer", w, server, public, "")
			check("another port", w, at(bob, 4001), public, want.otherPort)
			check("a stranger", w, stranger, public, want.stranger)
			check("the private address", w, server, own, nat.Private)
			check("the coordinator", w, at(spared, 1), own, "")
			copied, second := w.Fork(), w.natOutbound(own, stranger)
			if (second == public) != want.samePort || copied.natOutbound(own, stranger) != second || w.natOutbound(own, server) != public {
				t.Errorf("got %s after %s, or other addresses in a copy or later", second, public)
			}
			w.ResetRouter(alice, false)
			check("after a reset", w, server, public, nat.Ended)
			check("a stranger after a reset", w, at(carol, 1), public, cmp.Or(want.otherPort, nat.Ended))
			w.ResetRouter(alice, true)
			check("after a move", w, server, public, nat.Moved)
			check("the new address, too early", w, server, at(nat.PublicAddr(alice, 1), public.Port()), nat.Unasked)
			check("the new address", w, server, w.natOutbound(own, server), "")
			for range 3 {
				copied.Run(copied.Now() + 59*time.Second)
				check("a copy keeps its mapping, and packets renew it", copied, server, public, "")
			}
			copied.Run(copied.Now() + time.Minute)
			check("after an idle minute", copied, server, public, nat.Ended)
		})
	}
}

// TestConnectionThroughRouter lets bob connect from behind a router. A copy of the world must go on in
// the same way. Go sends probes of keep-alive every 15 s, and the server closes after a day.
func TestConnectionThroughRouter(t *testing.T) {
	const reset = "connection reset by peer"
	forget := func(w *World) { w.ResetRouter(bob, false) }
	for _, c := range []struct {
		name, habits string
		idle         time.Duration
		after1s      func(*World)
		when, err    string
	}{
		{"probes keep the mapping", "", 20 * time.Second, nil, "24h0m0s", "<nil>"},
		{"probes of the server keep it", "patient", 20 * time.Second, nil, "24h0m0s", "<nil>"},
		{"a probe comes too late", "", 10 * time.Second, nil, "15s", reset},
		{"data comes too late", "writes", time.Second, nil, "5s", reset},
		{"the router forgets", "", time.Minute, forget, "15s", reset},
		{"only the next probe notices it", "patient", time.Minute, forget, "1h0m0s", reset},
		{"a partition", "", time.Minute, func(w *World) { fault(t, w, "partition alice | bob") }, "2m30s", "connection timed out"},
	} {
		t.Run(c.name, func(t *testing.T) {
			l := newLab(t, 1)
			behind(l.World, bob, nat.Strict, c.idle)
			l.start(alice, "greet", ":7000")
			l.Run(time.Millisecond)
			l.start(bob, "hear", "10.0.0.1:7000", c.habits)
			l.Run(time.Second)
			fork := l.Fork()
			defer fork.Close()
			for _, w := range []*World{l.World, fork} {
				if c.after1s != nil {
					c.after1s(w)
				}
				w.Run(25 * time.Hour)
				l.want(t, c.when+` bob: "hello 100.64.0.2" `+c.err)
			}
		})
	}
}

func TestRouterLetsNoConnectionIn(t *testing.T) {
	for to, want := range map[string]nat.Reason{"10.0.0.1:7000": nat.Private, "100.64.0.1:7000": nat.Incoming} {
		l := newLab(t, 1)
		drops := behind(l.World, alice, nat.Open, time.Minute)
		l.start(alice, "serve")
		l.start(bob, "visit", "10.0.0.2", to)
		l.Run(time.Minute)
		if got := slices.Compact(*drops); !slices.Equal(got, []nat.Reason{want}) || !strings.Contains(l.out.String(), "timeout") {
			t.Errorf("%s: got the drops %q and the output %q, want %s and a timeout", to, got, &l.out, want)
		}
	}
}

// TestFaultsThroughRouter checks that faults have the same effects with and without a router.
func TestFaultsThroughRouter(t *testing.T) {
	run := func(rule string, routed bool) string {
		l := newLab(t, 1)
		if routed {
			behind(l.World, bob, nat.Strict, time.Minute)
			l.ResetRouter(bob, true)
		}
		fault(t, l.World, rule)
		l.start(alice, "serve")
		l.Run(time.Millisecond)
		l.start(bob, "ping", "10.0.0.1")
		l.start(bob, "stream", "10.0.0.1")
		l.Run(time.Minute)
		return fmt.Sprint(&l.out)
	}
	for _, rule := range []string{
		"partition alice -> bob", "partition bob -> alice", "latency 100ms±50ms", "loss 20%", "duplicate 10%", "reorder 10%", "bandwidth 10B/s",
	} {
		if got, want := run(rule, true), run(rule, false); got != want || !strings.Contains(got, "answers") {
			t.Errorf("%s: got\n%swant\n%s", rule, got, want)
		}
	}
}

func TestBroadcastsStopAtRouters(t *testing.T) {
	l := newLab(t, 1)
	behind(l.World, alice, nat.Open, time.Minute)
	l.start(alice, "gather", "239.1.1.1")
	l.start(bob, "gather", "239.1.1.1")
	l.start(alice, "shout", "239.1.1.1")
	l.Run(1500 * time.Millisecond)
	l.start(carol, "shout", "10.255.255.255")
	l.Run(time.Minute)
	l.want(t, "1s alice: 239.1.1.1 from 10.0.0.1", "2.5s bob: 10.255.255.255 from 10.0.0.3")
}
