package netns

import (
	"fmt"
	"io"
	"net/netip"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/network/nat"
	"peerlab.example/peerlab/internal/testkit/need"
)

// meteredLab has alice and bob behind routers, and carol and dave without.
type meteredLab struct {
	*routedLab
	meters Meters
}

func startMetered(t *testing.T) meteredLab {
	t.Helper()
	return withMeters(startRouted(t, nat.Home, nat.DefaultIdle))
}

func withMeters(l *routedLab) meteredLab {
	l.t.Helper()
	meters, err := l.StartMeters()
	need.Provided(l.t, err)
	l.t.Cleanup(func() { l.must(meters.Close()) })
	return meteredLab{l, meters}
}

// counted waits until a peer has these counts.
func (l meteredLab) counted(name string, want network.Traffic) {
	l.t.Helper()
	eventually(l.t, func() error {
		if got, err := l.meters.Read(l.t.Context(), name); err != nil || got != want {
			return fmt.Errorf("%s has %+v, want %+v; error %v", name, got, want, err) //nolint:errorlint // it may be nil
		}
		return nil
	})
}

func (s socket) sendMany(to netip.AddrPort, n, size int) {
	s.l.t.Helper()
	for range n {
		s.send(to, strings.Repeat("x", size))
	}
}

func TestMetersCountPacketsWithHeaders(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		from           string
		count, size    int
		packets, bytes uint64
	}{
		"plain":             {"dave", 100, 1000, 100, 102_800},
		"through a router":  {"alice", 100, 1000, 100, 102_800},
		"full size":         {"dave", 1, 1472, 1, 1500},
		"two fragments":     {"dave", 1, 1473, 2, 1473 + 8 + 2*20},
		"the largest one":   {"dave", 1, 65_507, 45, 65_507 + 8 + 45*20},
		"without any bytes": {"dave", 1, 0, 1, 28},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l := startMetered(t)
			l.socket(tt.from, 4000).sendMany(l.socket("carol", 4000).addr, tt.count, tt.size)
			l.counted(tt.from, network.Traffic{SentPackets: tt.packets, SentBytes: tt.bytes})
			l.counted("carol", network.Traffic{ReceivedPackets: tt.packets, ReceivedBytes: tt.bytes})
			l.counted("bob", network.Traffic{})
		})
	}
}

func TestDroppedPacketsAreSentButNotReceived(t *testing.T) {
	t.Parallel()
	for _, fault := range []string{"partition dave | carol", "loss 100% dave -> carol"} {
		t.Run(fault, func(t *testing.T) {
			t.Parallel()
			l := startMetered(t)
			dave, carol := l.socket("dave", 4000), l.socket("carol", 4000)
			set(t, l.Namespaces, fault)
			dave.sendMany(carol.addr, 100, 1000)
			set(t, l.Namespaces)
			dave.reaches(carol, carol.addr)
			l.counted("dave", network.Traffic{SentPackets: 101, SentBytes: 102_833})
			l.counted("carol", network.Traffic{ReceivedPackets: 1, ReceivedBytes: 33})
		})
	}
}

func TestFullUplinkSendsOnlyWhatLeavesIt(t *testing.T) {
	t.Parallel()
	l := withMeters(&routedLab{Namespaces: startLab(t, "alice", "bob"), t: t})
	l.must(l.SetLinks(t.Context(), network.Links{Own: map[string]network.Link{"alice": {Up: 100_000}}}))
	l.socket("alice", 4000).sendMany(l.socket("bob", 4000).addr, 5000, 1000)
	eventually(t, func() error {
		alice, err := l.meters.Read(t.Context(), "alice")
		l.must(err)
		bob, err := l.meters.Read(t.Context(), "bob")
		l.must(err)
		if n := bob.ReceivedPackets; n < 10 || n == 5000 || alice != (network.Traffic{SentPackets: n, SentBytes: 1028 * n}) {
			return fmt.Errorf("alice has %+v, and bob %+v; want the same part of 5000 packets", alice, bob)
		}
		return nil
	})
}

func TestMulticastIsSentOnce(t *testing.T) {
	t.Parallel()
	l := startMetered(t)
	listenUDP(t, l.Namespaces, "carol")
	listenUDP(t, l.Namespaces, "dave")
	l.socket("dave", 4000).sendMany(netip.MustParseAddrPort("239.1.2.3:9000"), 100, 1000)
	l.counted("carol", network.Traffic{ReceivedPackets: 100, ReceivedBytes: 102_800})
	l.counted("dave", network.Traffic{SentPackets: 100, SentBytes: 102_800})
}

func TestMetersLeaveOutCoordinatorAndOwnMachine(t *testing.T) {
	t.Parallel()
	l := startMetered(t)
	l.pass(l.connect(l.Network("carol"), l.HubNetwork(), l.HubAddr(), 4000))
	l.pass(l.connect(l.HubNetwork(), l.Network("carol"), l.Addr("carol"), 4001))
	l.pass(l.connect(l.Network("carol"), l.Network("carol"), l.Addr("carol"), 4002))
	l.counted("carol", network.Traffic{})

	service := l.socket(network.Bootstrap, 4000)
	l.socket("carol", 4000).reaches(service, service.addr)
	l.counted("carol", network.Traffic{SentPackets: 1, SentBytes: 33})
}

// TestOffloadedSegmentsCountOneByOne lets the kernel pass TCP in large packets, as it does in containers.
func TestOffloadedSegmentsCountOneByOne(t *testing.T) {
	t.Parallel()
	const size, segment = 10_000_000, 1448
	l := startMetered(t)
	l.must(batch(t.Context(), "ip", l.Namespace("dave"), []string{"link set eth0 gso_max_segs 65535"}))
	dave, carol := l.connect(l.Network("dave"), l.Network("carol"), l.Addr("carol"), 4000)
	written := make(chan error)
	go func() {
		_, err := dave.Write(make([]byte, size))
		written <- err
	}()
	_, err := io.CopyN(io.Discard, carol, size)
	l.must(err)
	l.must(<-written)
	for _, name := range []string{"dave", "carol"} {
		got, err := l.meters.Read(t.Context(), name)
		l.must(err)
		packets, bytes := max(got.SentPackets, got.ReceivedPackets), max(got.SentBytes, got.ReceivedBytes)
		if packets < size/segment || packets > size/segment*3/2 || bytes < size+52*packets {
			t.Errorf("%s has %+v, want a little more than %d segments with their headers", name, got, size/segment)
		}
	}
}

func TestOffloadedDatagramsCountOneByOne(t *testing.T) {
	t.Parallel()
	l := startMetered(t)
	dave := l.socket("dave", 4000)
	raw, err := dave.SyscallConn()
	l.must(err)
	l.must(raw.Control(func(fd uintptr) { err = unix.SetsockoptInt(int(fd), unix.IPPROTO_UDP, unix.UDP_SEGMENT, 1452) }))
	l.must(err)
	dave.sendMany(l.socket("carol", 4000).addr, 1, 10*1452)
	l.counted("carol", network.Traffic{ReceivedPackets: 10, ReceivedBytes: 10 * 1480})
	l.counted("dave", network.Traffic{SentPackets: 10, SentBytes: 10*1480 - 9*8}) // as fragments, without 9 headers of UDP
}
