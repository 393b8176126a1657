package machine

import (
	"net/netip"
	"strings"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/network/nat"
)

var fresh = netip.MustParseAddr("10.0.4.1")

// TestConnectionsAfterAMove lets alice end and move after a second. bob's keep-alive asks every 15 s.
func TestConnectionsAfterAMove(t *testing.T) {
	for _, c := range []struct {
		name              string
		silent, inherited bool
		when, err         string
	}{
		{"the end still arrives", false, false, "5s", "<nil>"},
		{"nobody answers the probes", true, false, "2m30s", "connection timed out"},
		{"the heir rejects a probe", true, true, "15s", "connection reset by peer"},
	} {
		t.Run(c.name, func(t *testing.T) {
			l, server := greeted(t)
			if c.silent {
				server.Machine.Unplug()
			}
			server.Kill()
			server.Machine.Move(fresh)
			server.Machine.PlugIn()
			if c.inherited {
				l.at(carol).Move(alice)
			}
			fork := l.Fork()
			defer fork.Close()
			for _, w := range []*World{l.World, fork} {
				w.Run(time.Hour)
				l.want(t, c.when+` bob: "hello 10.0.0.2" `+c.err)
			}
		})
	}
}

// TestFaultsAndTrafficFollowAMove lets bob send 100 packets to an address, after alice has moved.
func TestFaultsAndTrafficFollowAMove(t *testing.T) {
	for _, c := range []struct {
		name, rule       string
		to               netip.Addr
		inherited        bool
		atAlice, atCarol uint64
	}{
		{"the new address", "partition bob | carol", fresh, false, 100, 0},
		{"a fault at the new address", "partition alice | bob", fresh, false, 0, 0},
		{"the old address", "partition bob | carol", alice, false, 0, 0},
		{"the heir", "partition alice | bob", alice, true, 0, 100},
		{"a fault at the heir", "partition bob | carol", alice, true, 0, 0},
	} {
		t.Run(c.name, func(t *testing.T) {
			l := newLab(t, 1)
			fault(t, l.World, c.rule)
			if l.at(alice).Move(fresh); c.inherited {
				l.at(carol).Move(alice)
			}
			opened := map[netip.Addr]uint64{}
			l.Carried = func(_ *World, f Delivery) {
				if f.What == Opened {
					opened[f.To.Addr()]++
				}
			}
			l.start(alice, "serve")
			l.start(carol, "serve")
			l.Run(time.Millisecond)
			l.start(bob, "ping", c.to.String())
			l.Run(time.Minute)
			if got := l.Traffic(bob).SentPackets; got != 100 {
				t.Errorf("bob has sent %d packets, want 100", got)
			}
			for ip, want := range map[netip.Addr]uint64{alice: c.atAlice, carol: c.atCarol, bob: c.atAlice + c.atCarol} {
				if got := l.Traffic(ip).ReceivedPackets; got != want || opened[ip] != want {
					t.Errorf("%s has received %d packets, and the trace has %d; want %d", peers[ip], got, opened[ip], want)
				}
			}
		})
	}
}

func TestRouterFollowsAMove(t *testing.T) {
	l := newLab(t, 1)
	behind(l.World, alice, nat.Home, time.Minute)
	l.at(alice).Move(fresh)
	l.at(bob).Move(alice) // bob inherits no router
	l.start(bob, "greet", ":7000")
	l.Run(time.Millisecond)
	l.start(alice, "visit", fresh.String(), "10.0.0.1:7000")
	l.Run(time.Minute)
	if got := l.out.String(); !strings.Contains(got, "hello 100.65.4.1") {
		t.Errorf("got %q, want a greeting for the new public address", got)
	}
}

func TestStaleDialLastsUntilTheNewAddressIsDialed(t *testing.T) {
	l := newLab(t, 1)
	l.at(alice).Move(fresh)
	l.at(carol)
	for _, step := range []struct{ dial, want netip.Addr }{{alice, alice}, {carol, alice}, {fresh, netip.Addr{}}} {
		l.start(bob, "visit", bob.String(), step.dial.String()+":7000")
		l.Run(l.Now() + time.Second)
		if got := l.at(bob).StaleDial.Addr; got != step.want {
			t.Errorf("after a dial of %s: got %s, want %s", step.dial, got, step.want)
		}
	}
}
