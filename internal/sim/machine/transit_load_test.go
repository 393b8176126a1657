package machine

import (
	"fmt"
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"peerlab.example/peerlab/internal/network/transit"
	"peerlab.example/peerlab/internal/testkit/property"
)

// step is something that happens in a run of arrivals.
type step struct {
	After  time.Duration // since the step before
	Send   int           // so many bytes from alice to bob, over TCP and over UDP
	Faults []string      // replace all faults, unless they are nil
}

// bare returns a socket of a process that has no program.
func (l *lab) bare(p Protocol, local netip.AddrPort) *Socket {
	m := l.at(local.Addr())
	l.lastID++
	owner := &Process{ID: l.lastID, Machine: m, world: l.World, sockets: map[int32]*Socket{}, lastFD: firstSocket}
	owner.first, m.processes, l.processes[owner.ID] = owner, append(m.processes, owner), owner
	s := &Socket{machine: m, protocol: p, options: initialOptions()}
	owner.open(s)
	s.takePort(local)
	return s
}

// arrivals lets alice connect to bob after the first step, and returns what reaches bob at which time.
func arrivals(t *testing.T, way transit.Conditions, steps []step) (tcpAt, udpAt []string) {
	t.Helper()
	l := newLab(t, 1)
	l.SetConditions(func(_, _ netip.Addr) transit.Conditions { return way })
	from, to := netip.AddrPortFrom(alice, 1), netip.AddrPortFrom(bob, 1)
	client, listener, sender, receiver := l.bare(TCP, from), l.bare(TCP, to), l.bare(UDP, from), l.bare(UDP, to)
	listener.listens = true
	buffer := make([]byte, window)
	run := func(until time.Duration) {
		for at, ok := l.due(); ok && at <= until; at, ok = l.due() {
			l.Run(at)
			if server := client.other; server != nil && len(server.in) > 0 {
				n, _ := server.read(buffer)
				tcpAt = append(tcpAt, fmt.Sprint(n, " at ", l.Now()))
			}
			for _, p := range receiver.queue {
				udpAt = append(udpAt, fmt.Sprint(len(p.Data), " at ", l.Now()))
			}
			receiver.queue = nil
		}
		l.Run(until)
	}
	for i, s := range steps {
		run(l.Now() + s.After)
		if s.Faults != nil {
			fault(t, l.World, s.Faults...)
		}
		if i == 0 {
			client.dial(to)
		}
		if s.Send > 0 {
			client.write(buffer[:s.Send]) // fails until bob has answered
			sender.Send(buffer[:s.Send], to)
		}
	}
	run(l.Now() + time.Minute)
	return tcpAt, udpAt
}

// TestFaultOnAnotherLink checks that a fault changes no arrival time on a link that it does not touch.
func TestFaultOnAnotherLink(t *testing.T) {
	slow := []string{"latency 2s", "latency 300ms±200ms", "loss 30%", "bandwidth 5KB/s", "duplicate 30%", "reorder 30%"}
	rules := func(links ...string) *rapid.Generator[[]string] {
		var all []string
		for _, link := range links {
			for _, kind := range append([]string{"partition", "loss 100%"}, slow...) {
				all = append(all, kind+" "+link)
			}
		}
		return rapid.SliceOfN(rapid.SampledFrom(all), 0, 3)
	}
	own := rules("alice -> bob", "bob -> alice", "alice | bob")
	others := rules("alice -> carol", "carol -> bob", "carol | *", "except alice bob")
	way := transit.Conditions{Delay: 50 * time.Millisecond, Jitter: 20 * time.Millisecond, Lost: 0.05}
	property.Check(t, func(r *rapid.T) {
		lasting := rapid.SliceOfN(rapid.SampledFrom(slow), 0, 3).Draw(r, "lasting faults")
		calm := []step{{Faults: append([]string{}, lasting...)}}
		busy, current := slices.Clone(calm), lasting
		for range 30 {
			s := step{
				After: time.Duration(rapid.IntRange(0, 1000).Draw(r, "ms")) * time.Millisecond,
				Send:  rapid.IntRange(0, 5000).Draw(r, "bytes"),
			}
			if rapid.IntRange(0, 4).Draw(r, "change") == 4 {
				current = append(append([]string{}, lasting...), own.Draw(r, "own faults")...)
				s.Faults = current
			}
			calm = append(calm, s)
			s.Faults = append(append([]string{}, others.Draw(r, "other faults")...), current...)
			busy = append(busy, s)
		}
		wantTCP, wantUDP := arrivals(t, way, calm)
		gotTCP, gotUDP := arrivals(t, way, busy)
		if diff := cmp.Diff(wantTCP, gotTCP) + cmp.Diff(wantUDP, gotUDP); diff != "" {
			r.Fatalf("arrivals (-without +with the other faults):\n%s", diff)
		}
	})
}

// TestChangeOnTheWay sends 10 bytes at 1s under the first faults, and changes the faults every second.
func TestChangeOnTheWay(t *testing.T) {
	const slow, cut, narrow = "latency 3s", "partition alice -> bob", "bandwidth 2B/s"
	for _, test := range []struct {
		name   string
		faults [][]string
		want   string
	}{
		{"the latency lasts", [][]string{{slow}}, "4.1s"},
		{"another fault begins and ends", [][]string{{slow}, {slow, "latency 1h"}, {slow}}, "4.1s"},
		{"the way back is cut", [][]string{{slow}, {slow, "partition bob -> alice"}}, "4.1s"},
		{"the latency ends", [][]string{{slow}, {}}, "2s"},
		{"one of two latencies ends", [][]string{{slow, "latency 1h"}, {slow}}, "4.1s"},
		{"one of two equal latencies ends", [][]string{{slow, slow}, {slow}}, "4.1s"},
		{"the smaller bandwidth ends", [][]string{{"bandwidth 1B/s", narrow}, {narrow}}, "6.6s"},
		{"a cut ends before the arrival", [][]string{{slow}, {slow, cut}, {slow}}, "4.1s"},
		{"a cut ends after the arrival", [][]string{{slow}, {slow, cut}, nil, nil, {slow}}, "8.1s"},
		{"a cut ends while the data waits for a bandwidth", [][]string{{narrow}, {narrow, cut}, nil, {narrow}}, "6.1s"},
		{"the data is sent during a cut", [][]string{{slow, cut}, {slow}}, "5.1s"},
	} {
		steps := []step{{}}
		for _, faults := range test.faults {
			steps = append(steps, step{After: time.Second, Faults: faults})
		}
		steps[1].Send = 10
		got, _ := arrivals(t, transit.Conditions{Delay: 100 * time.Millisecond}, steps)
		if want := []string{"10 at " + test.want}; !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", test.name, got, want)
		}
	}
}

// TestBandwidthAgain checks that a bandwidth begins with an empty queue when it is set again.
func TestBandwidthAgain(t *testing.T) {
	narrow := []string{"bandwidth 10B/s"}
	got, _ := arrivals(t, transit.Conditions{Delay: 100 * time.Millisecond}, []step{
		{}, {time.Second, 100, narrow}, {time.Second, 0, []string{}}, {time.Second, 10, narrow},
	})
	if want := []string{"100 at 2.1s", "10 at 4.1s"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// TestBandwidthAfterCut checks that a bandwidth also limits the data that a cut has held back.
func TestBandwidthAfterCut(t *testing.T) {
	narrow, cut := []string{"bandwidth 10B/s on rpc"}, []string{"bandwidth 10B/s on rpc", "partition"}
	got, _ := arrivals(t, transit.Conditions{Delay: 100 * time.Millisecond}, []step{
		{}, {time.Second, 20, narrow}, {0, 20, nil}, {time.Second, 20, cut}, {8 * time.Second, 0, narrow},
	})
	if want := []string{"20 at 12.1s", "20 at 14.1s", "20 at 16.1s"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// TestWritesOfControllerTravelTogether checks that two writes at one moment arrive like one.
func TestWritesOfControllerTravelTogether(t *testing.T) {
	l := newLab(t, 1)
	to := netip.AddrPortFrom(bob, 1)
	client, listener := l.bare(TCP, netip.AddrPortFrom(alice, 1)), l.bare(TCP, to)
	listener.listens, client.process.Controls = true, true
	client.dial(to)
	l.Run(10 * time.Millisecond)
	client.write([]byte("one "))
	client.write([]byte("two"))
	for len(client.other.in) == 0 {
		at, _ := l.due()
		l.Run(at)
	}
	if got := string(client.other.in); got != "one two" {
		t.Errorf("the first segment has %q, want both writes", got)
	}
}
