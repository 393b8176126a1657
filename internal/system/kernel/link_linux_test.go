package kernel

import (
	"fmt"
	"io"
	"net"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/testkit/need"
)

// burstOf returns n packets of 1000 bytes.
func burstOf(n int) [][]byte { return slices.Repeat([][]byte{make([]byte, 1000)}, n) }

// flood sends on a connection until the test ends. It returns the number of bytes that have arrived.
func (p path) flood() *atomic.Int64 {
	var got atomic.Int64
	go func() {
		for _, err := p.out.Write(nil); err == nil; {
			_, err = p.out.Write(make([]byte, 10_000))
		}
	}()
	go func() {
		for n := int64(1); n > 0; got.Add(n) {
			n, _ = io.CopyN(io.Discard, p.in, 1000)
		}
	}()
	return &got
}

// share floods connections until they have delivered some bytes together. It checks that they were
// not faster than a rate, and returns the bytes of each. Meanwhile, no packet on beside may be lost.
func share(t *testing.T, paths []path, beside path, total, rate int64) []int64 {
	t.Helper()
	began, got := time.Now(), make([]int64, len(paths))
	var counts []*atomic.Int64
	for _, p := range paths {
		counts = append(counts, p.flood())
	}
	var sum int64
	for sum < total {
		beside.ping()
		sum = 0
		for i := range got {
			got[i] = counts[i].Load()
			sum += got[i]
		}
	}
	took := time.Since(began)
	t.Logf("%v bytes in %s", got, took)
	if most := int64(took.Seconds()*float64(rate)) + int64(len(paths)+2)*mtu; sum > most {
		t.Errorf("%d bytes arrived in %s, want at most %d", sum, took, most)
	}
	return got
}

func TestTransfersShareALink(t *testing.T) {
	t.Parallel()
	const rate = 500_000
	for name, link := range map[string]network.Link{"up": {Up: rate}, "down": {Down: rate}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			bothFamilies(t, func(t *testing.T, l *lab) {
				l.links.Own = map[string]network.Link{"alice": link}
				must(t, l.set())
				alice, bob := l.hosts["alice"], l.hosts["bob"]
				must(t, l.hosts[network.Bootstrap].do(func() error { // like the peers
					return netlink.LinkSetGSOMaxSegs(&netlink.Bridge{LinkAttrs: netlink.LinkAttrs{Name: "eth0"}}, 1)
				}))
				var paths []path
				for i := range 8 {
					there, back := alice.tcp(l.hosts[[]string{"bob", "carol", network.Bootstrap, "bob"}[i%4]], bootstrapPort)
					paths = append(paths, map[string]path{"up": there, "down": back}[name])
				}
				beside := map[string]path{"up": alice.udp(bob), "down": bob.udp(alice)}[name]
				// Two connections may share a bucket.
				if got := share(t, paths, beside, 2*rate, rate); slices.Min(got) < slices.Max(got)/8 {
					t.Errorf("the connections delivered %v bytes, want about the same", got)
				}
			})
		})
	}
}

func TestCoordinatorPassesNoLink(t *testing.T) {
	t.Parallel()
	l := newLab(t, "10.213.0.0")
	l.links.Own = map[string]network.Link{"alice": {Up: 1, Down: 1}}
	must(t, l.set())
	there, back := l.hosts["alice"].tcp(l.hosts[network.Bootstrap], coordinatorPort)
	for _, p := range []path{there, back} {
		must(t, p.send(burstOf(20)...))
		_, err := p.await(20_000)
		must(t, err)
	}
}

func TestChannelsShareALimit(t *testing.T) {
	t.Parallel()
	for _, rules := range [][]string{
		{"bandwidth 200KB/s alice -> bob", "loss 0.01% alice -> bob on streams"},
		{"bandwidth 200KB/s alice -> bob", "bandwidth 150KB/s alice -> bob on rpc"},
		{"bandwidth 1MB/s alice -> bob", "bandwidth 200KB/s alice -> bob on streams,rpc"},
	} {
		for _, strangers := range []int{0, 200} {
			t.Run(fmt.Sprint(rules[1], "/", strangers), func(t *testing.T) {
				t.Parallel()
				l := newLab(t, "10.213.0.0")
				l.addStrangers(strangers)
				alice, bob := l.hosts["alice"], l.hosts["bob"]
				l.links.Own = map[string]network.Link{"bob": {Down: 1e7}}
				must(t, l.set(append(slices.Clone(rules), "bandwidth 1MB/s a0 a1 a2 a3 -> bob")...)) // see crowded
				gossip, _ := alice.tcp(bob, GossipPort)
				calls, _ := alice.tcp(bob, 8080)
				share(t, []path{gossip, calls}, alice.udp(bob), 200_000, 200_000)
			})
		}
	}
}

// TestPacketsPassATransfer checks that a few limits are fair also among many peers.
func TestPacketsPassATransfer(t *testing.T) {
	t.Parallel()
	l := newLab(t, "10.213.0.0")
	l.addStrangers(200)
	alice, bob := l.hosts["alice"], l.hosts["bob"]
	transfer, _ := alice.tcp(bob, 8080)
	beside := alice.udp(bob)
	must(t, l.set("bandwidth 2KB/s alice -> bob"))
	must(t, transfer.send(burstOf(10)...))
	beside.ping()
	if got := transfer.arrived(); got == 10_000 {
		t.Error("the packet has waited for the whole transfer")
	}
}

// TestUDPAboveALimitIsLost checks that 64 KiB wait, and that they do not block the socket.
func TestUDPAboveALimitIsLost(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		own   map[string]network.Link
		rules []string
	}{
		"limit":    {rules: []string{"bandwidth 50KB/s alice -> bob"}},
		"uplink":   {own: map[string]network.Link{"alice": {Up: 50_000}}},
		"downlink": {own: map[string]network.Link{"bob": {Down: 50_000}}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l := newLab(t, "10.213.0.0")
			l.links.Own = tt.own
			must(t, l.set(tt.rules...))
			p := l.hosts["alice"].udp(l.hosts["bob"])
			must(t, p.out.(*net.UDPConn).SetWriteBuffer(1))
			began := time.Now()
			must(t, p.send(burstOf(300)...))
			most := 68 + int(50*time.Since(began).Seconds())
			_, err := p.await(60_000)
			must(t, err)
			must(t, p.send([]byte{1}))
			got := 60
			for b := []byte{0}; b[0] == 0; got++ {
				b, err = p.await(1)
				must(t, err)
			}
			if got--; got > most || most >= 300 {
				t.Errorf("%d of 300 packets arrived, want at most %d", got, min(most, 299))
			}
		})
	}
}

// TestLinksHoldLittle checks the room of all queues, because TCP needs half a minute to fill a large one.
func TestLinksHoldLittle(t *testing.T) {
	t.Parallel()
	l := newLab(t, "10.213.0.0")
	l.links.Own = map[string]network.Link{"alice": {Up: 125_000, Down: 125_000}}
	must(t, l.set())
	in, out := &l.hosts["alice"].device.in, &l.hosts["alice"].device.out
	for _, c := range slices.Concat(in.classes, out.classes) {
		if c.parent != root && c.have.room != 64<<10 {
			t.Errorf("%+v has room for %d bytes, want 64 KiB", c.classKey, c.have.room)
		}
	}
}

func TestChangesReachWaitingPackets(t *testing.T) {
	t.Parallel()
	const slow = "bandwidth 1KB/s alice -> bob"
	for name, tt := range map[string]struct {
		rules  []string
		arrive bool
	}{
		"healed":          {nil, true},
		"a higher limit":  {[]string{"bandwidth 1MB/s alice -> bob"}, true},
		"another pair":    {[]string{slow, "bandwidth 1MB/s carol -> bob", "partition alice | carol"}, false},
		"another channel": {[]string{slow, "bandwidth 500B/s alice -> bob on rpc"}, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l := newLab(t, "10.213.0.0")
			alice, bob := l.hosts["alice"], l.hosts["bob"]
			p := alice.udp(bob)
			must(t, l.set(slow))
			must(t, p.send(burstOf(64)...)) // at the first limit, that takes longer than our patience
			must(t, l.set(tt.rules...))
			missing := 64_000
			if !tt.arrive {
				_, err := p.await(3000)
				must(t, err)
				if missing -= 3000 + p.arrived(); missing == 0 {
					t.Fatal("all packets were released")
				}
				must(t, l.set())
			}
			_, err := p.await(missing)
			must(t, err)
		})
	}
}

func TestPartitionLosesWaitingPackets(t *testing.T) {
	t.Parallel()
	l := newLab(t, "10.213.0.0")
	p := l.hosts["alice"].udp(l.hosts["bob"])
	const slow = "bandwidth 1KB/s alice -> bob"
	must(t, l.set(slow))
	must(t, p.send(burstOf(60)...))
	must(t, l.set(slow, "partition alice -> bob"))
	p.arrived()
	must(t, l.set("bandwidth 1MB/s alice -> bob"))
	must(t, p.send([]byte{1}))
	if got, err := p.await(1); err != nil || got[0] != 1 {
		t.Errorf("got %v and error %v, want only the packet after the partition", got, err)
	}
}

// multicast returns paths from alice to bob and to carol that have the same sender.
func (l *lab) multicast() (bob, carol path) {
	alice, group := l.hosts["alice"], &net.UDPAddr{IP: net.IPv4(239, 1, 2, 3), Port: 9000}
	var out net.Conn
	must(l.t, alice.do(func() (err error) {
		out, err = net.DialUDP("udp4", &net.UDPAddr{IP: alice.addr.AsSlice()}, group)
		return err
	}))
	join := func(h *host) path {
		var in net.Conn
		must(l.t, h.do(func() error {
			eth0, err := net.InterfaceByName("eth0")
			if err == nil {
				in, err = net.ListenMulticastUDP("udp4", eth0, group)
			}
			return err
		}))
		l.t.Cleanup(func() { _, _ = in.Close(), out.Close() })
		return path{alice, in, out}
	}
	return join(l.hosts["bob"]), join(l.hosts["carol"])
}

// checkMulticast checks that a fault holds up the multicast to bob, but not that to carol.
func checkMulticast(t *testing.T, l *lab, fault string) {
	t.Helper()
	bob, carol := l.multicast()
	must(t, l.set(fault+" alice -> bob"))
	must(t, bob.send(burstOf(20)...))
	_, err := carol.await(20_000)
	must(t, err)
	if got := bob.arrived(); got > 10_000 {
		t.Errorf("%s: bob got %d bytes of multicast at once", fault, got)
	}
}

func TestMulticastObeysALimit(t *testing.T) {
	t.Parallel()
	checkMulticast(t, newLab(t, "10.213.0.0"), "bandwidth 100B/s")
}

func TestNetemDelaysMulticast(t *testing.T) {
	t.Parallel()
	l := newLab(t, "10.213.0.0")
	need.Kernel[error](t, l.tryNetem())
	checkMulticast(t, l, "latency 1m")
}

// TestMulticastPassesTheUplinkOnce sends what fits into the uplink once, but not twice.
func TestMulticastPassesTheUplinkOnce(t *testing.T) {
	t.Parallel()
	l := newLab(t, "10.213.0.0")
	l.links.Own = map[string]network.Link{"alice": {Up: 100_000}}
	must(t, l.set())
	bob, carol := l.multicast()
	began := time.Now()
	must(t, bob.send(burstOf(60)...))
	for _, p := range []path{bob, carol} {
		_, err := p.await(60_000)
		must(t, err)
	}
	if took := time.Since(began); took < 550*time.Millisecond {
		t.Errorf("60 kB at 100 kB/s took only %s", took)
	}
}

func TestNetemAddsUpLatencies(t *testing.T) {
	t.Parallel()
	for _, rate := range []int64{0, 1e6} {
		t.Run(fmt.Sprint(rate), func(t *testing.T) {
			t.Parallel()
			l := newLab(t, "10.213.0.0")
			need.Kernel[error](t, l.tryNetem())
			own := network.Link{Up: rate, Down: rate, Latency: 100 * time.Millisecond}
			l.links = network.Links{
				Own:     map[string]network.Link{"alice": own, "bob": own},
				Between: []network.Distance{{A: map[string]bool{"alice": true}, B: map[string]bool{"bob": true}, Latency: own.Latency}},
			}
			toMany, _ := l.multicast()
			toOne := l.hosts["alice"].udp(l.hosts["bob"])
			for fault, more := range map[string]time.Duration{
				"loss 1% carol | bob": 0, "reorder 100%": 0, "latency 200ms": 200, "latency 300ms": 300, "latency 1m 0.0001%": 0,
			} {
				must(t, l.set(fault))
				for _, p := range []path{toOne, toMany} {
					began, want := time.Now(), (300+more)*time.Millisecond
					must(t, p.send([]byte{0}))
					must(t, l.set(fault, "partition carol | *")) // the packet keeps its delay
					_, err := p.await(1)
					must(t, err)
					took := time.Since(began)
					t.Logf("%s: %s", fault, took)
					if took < want {
						t.Errorf("with %s, a packet took only %s, want %s", fault, took, want)
					}
				}
			}
		})
	}
}

// TestNetemLeavesNoGap checks that a partition stops a packet whose latency has ended meanwhile.
func TestNetemLeavesNoGap(t *testing.T) {
	t.Parallel()
	l := newLab(t, "10.213.0.0")
	need.Kernel[error](t, l.tryNetem())
	alice := l.hosts["alice"]
	bob, carol := alice.udp(l.hosts["bob"]), alice.udp(l.hosts["carol"])
	must(t, l.set("latency 500ms", "partition alice | bob"))
	must(t, bob.send([]byte{0}))
	must(t, carol.send([]byte{0}))
	must(t, l.set("partition alice | bob"))
	_, err := carol.await(1)
	must(t, err)
	if bob.arrived() > 0 {
		t.Error("a packet passed the partition")
	}
}

func TestLossHitsSingleSegments(t *testing.T) {
	t.Parallel()
	l := newLab(t, "10.213.0.0")
	must(t, l.set("loss 1% alice -> bob"))
	if got := l.hosts["alice"].segments(); got != 1 {
		t.Errorf("alice sends up to %d segments as one packet, want 1", got)
	}
}

func TestConnectionsUseCUBIC(t *testing.T) {
	t.Parallel()
	bothFamilies(t, func(t *testing.T, l *lab) {
		p, _ := l.hosts["alice"].tcp(l.hosts["bob"], 8080)
		for _, conn := range []net.Conn{p.in, p.out} {
			raw, err := conn.(*net.TCPConn).SyscallConn()
			must(t, err)
			must(t, raw.Control(func(fd uintptr) {
				if got, err := unix.GetsockoptString(int(fd), unix.IPPROTO_TCP, unix.TCP_CONGESTION); got != "cubic" {
					t.Errorf("got %q and error %v, want cubic", got, err)
				}
			}))
		}
	})
}
