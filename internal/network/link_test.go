package network

import (
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"peerlab.example/peerlab/internal/network/transit"
)

func TestQueues(t *testing.T) {
	links := Links{Own: map[string]Link{"alice": {Up: 1, Down: 2}, "bob": {Up: 3, Down: 4}}}
	for _, c := range []struct {
		rules []string
		want  []int64
	}{
		{nil, []int64{1, 4}},
		{[]string{"bandwidth 20B/s", "bandwidth 10B/s", "loss 5%"}, []int64{1, 10, 4}},
		{[]string{"bandwidth 20B/s", "bandwidth 10B/s on rpc"}, []int64{1, 10, 20, 4}},
		{[]string{"bandwidth 20B/s on rpc", "bandwidth 10B/s"}, []int64{1, 10, 4}},
		{[]string{"bandwidth 10B/s on packets", "bandwidth 10B/s bob -> alice"}, []int64{1, 4}},
	} {
		var rules []Fault
		for _, text := range c.rules {
			r, err := ParseFault(text)
			if err != nil {
				t.Fatal(err)
			}
			rules = append(rules, r)
		}
		var got []int64
		for _, q := range links.Queues(rules, "alice", "bob", RPC) {
			got = append(got, q.BytesPerSecond)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%q: got the bandwidths %v, want %v", c.rules, got, c.want)
		}
	}
}

// linked returns the networks of alice and bob, which have links.
func (l *faultLab) linked(links Links) (a, b *Faults) {
	a, b = l.at(alice), l.at(bob)
	if l.detours {
		a.SetLinks(links)
		b.SetLinks(links)
	} else {
		l.memory.SetLinks(func(ip string) string { return l.byAddr[ip] }, links)
	}
	return a, b
}

// connect returns both ends of a connection to bob.
func (l *faultLab) connect(from, to Network) (near, far net.Conn) {
	l.t.Helper()
	ln, err := to.Listen(l.t.Context(), ":0")
	if err == nil {
		near, err = from.Dial(l.t.Context(), RPC, ln.Addr().String())
	}
	if err == nil {
		far, err = ln.Accept()
	}
	if err != nil {
		l.t.Fatal(err)
	}
	l.t.Cleanup(func() { _, _, _ = near.Close(), far.Close(), ln.Close() })
	return near, far
}

// A link limits the connections that its peer dials, and those that it accepts.
func TestConnectionsShareALink(t *testing.T) {
	for name, c := range map[string]struct {
		links    map[string]Link
		outwards bool
	}{
		"uplink of the dialler":    {map[string]Link{"alice": {Up: 125_000}}, true},
		"downlink of the dialler":  {map[string]Link{"alice": {Down: 125_000}}, false},
		"uplink of the listener":   {map[string]Link{"bob": {Up: 125_000}}, false},
		"downlink of the listener": {map[string]Link{"bob": {Down: 125_000}}, true},
	} {
		t.Run(name, func(t *testing.T) {
			inFaultLab(t, func(l *faultLab) {
				a, b := l.linked(Links{Own: c.links})
				var wg sync.WaitGroup
				open := make(chan struct{}) // without it, the first transfers would have a head start
				for range 8 {
					from, to := l.connect(a, b)
					if !c.outwards {
						from, to = to, from
					}
					wg.Go(func() {
						<-open
						start := time.Now()
						passes(l.t, from, to, noise(100_000), 100_000, nil)
						if took := time.Since(start); took < 6400*time.Millisecond || took > 6700*time.Millisecond {
							l.t.Errorf("a transfer took %s, want 6.4s and the time of its headers", took)
						}
					})
				}
				close(open)
				wg.Wait()
			})
		})
	}
}

// The transfer takes much longer than linger.
func TestClosedConnectionSendsAllOverASlowLink(t *testing.T) {
	inFaultLab(t, func(l *faultLab) {
		from, to := l.connect(l.linked(Links{Own: map[string]Link{"alice": {Up: 1000}}}))
		passes(l.t, from, to, noise(250_000), 250_000, nil)
	})
}

// A packet of 1000 bytes takes 100 ms in the uplink, and 10 ms in the downlink.
func TestPacketPassesLinks(t *testing.T) {
	inFaultLab(t, func(l *faultLab) {
		a, b := l.linked(Links{
			Own: map[string]Link{
				"alice": {Up: 10_000, Down: 1, Latency: time.Millisecond},
				"bob":   {Up: 1, Down: 100_000, Latency: 2 * time.Millisecond},
			},
			Between: []Distance{{map[string]bool{"bob": true}, map[string]bool{"alice": true}, 4 * time.Millisecond}},
		})
		from, to := l.socket(a), l.socket(b)
		set(l.t, a, "latency 1s")
		a.HealAll()
		set(l.t, a, "latency 20ms")
		start := time.Now()
		send(l.t, from, to.LocalAddr(), 1, 1000-transit.PacketBytes(0), 0)
		if got := receive(l.t, to, start, time.Minute); len(got) != 1 || got[0].after != 137*time.Millisecond {
			l.t.Errorf("got %v, want one packet after 137ms", got)
		}
		got := fmt.Sprint(a.Traffic(), b.Traffic())
		if want := fmt.Sprint(Traffic{SentBytes: 1000, SentPackets: 1}, Traffic{ReceivedBytes: 1000, ReceivedPackets: 1}); got != want {
			l.t.Errorf("counted %s, want %s", got, want)
		}
	})
}

func TestKillSilently(t *testing.T) {
	for name, c := range map[string]struct {
		then  func(m *Memory, c net.Conn)
		want  error
		after time.Duration
	}{
		"it stays off": {func(_ *Memory, c net.Conn) { _, _ = c.Write([]byte("x")) }, syscall.ETIMEDOUT, 150 * time.Second},
		"it restarts":  {func(m *Memory, _ net.Conn) { m.Host(bob) }, syscall.ECONNRESET, 15 * time.Second},
		"a write reaches the new host": {func(m *Memory, c net.Conn) {
			_, _ = c.Write([]byte("x"))
			m.Host(bob)
		}, syscall.ECONNRESET, time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				m := NewMemory()
				near, _ := pair(t, m)
				start := time.Now()
				m.KillSilently(bob)
				<-time.After(time.Second)
				c.then(m, near)
				if _, err := io.ReadAll(near); !errors.Is(err, c.want) || time.Since(start) != c.after {
					t.Errorf("got %v after %s, want %v after %s", err, time.Since(start), c.want, c.after)
				}
			})
		})
	}
}

// A dead machine does not send the rest of a connection that its program has closed.
func TestKillSilentlyWhileClosing(t *testing.T) {
	for name, kill := range map[string]func(m *Memory, c net.Conn){
		"closed before":    func(m *Memory, c net.Conn) { _ = c.Close(); m.KillSilently(bob) },
		"closed meanwhile": func(m *Memory, c net.Conn) { m.setUnplugged(bob, true); _ = c.Close(); m.Kill(bob) },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				m := NewMemory()
				m.SetConditions(1, func(_, _ string) transit.Conditions { return transit.Conditions{Delay: time.Millisecond} })
				near, far := pair(t, m)
				_, _ = far.Write([]byte("under way"))
				kill(m, far)
				m.Host(bob)
				if got, err := io.ReadAll(near); len(got) > 0 || !errors.Is(err, syscall.ECONNRESET) {
					t.Errorf("got %q and %v, want only a reset", got, err)
				}
			})
		})
	}
}
