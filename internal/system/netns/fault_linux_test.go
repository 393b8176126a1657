package netns

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"slices"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/testkit/need"
)

// set replaces all rules.
func set(t *testing.T, l *Namespaces, rules ...string) {
	t.Helper()
	if err := l.Set(t.Context(), parse(t, rules...)); err != nil {
		t.Fatal(err)
	}
}

func parse(t *testing.T, texts ...string) (rules []network.Fault) {
	t.Helper()
	for _, text := range texts {
		r, err := network.ParseFault(text)
		if err != nil {
			t.Fatal(err)
		}
		rules = append(rules, r)
	}
	return rules
}

func TestPartitionAndHeal(t *testing.T) {
	t.Parallel()
	l := startLab(t, "alice", "bob", "carol")
	bob, carol := startEcho(t, l, "bob", GossipPort), startEcho(t, l, "carol", GossipPort)
	check := func(when string, wantBob, wantCarol int) {
		t.Helper()
		if b, c := comesBack(t, l, "alice", bob, wantBob), comesBack(t, l, "alice", carol, wantCarol); b != wantBob || c != wantCarol {
			t.Errorf("%s: %d came back from bob, %d from carol; want %d and %d", when, b, c, wantBob, wantCarol)
		}
	}
	check("before", 40, 40)
	set(t, l, "partition bob -> alice")
	check("partition from bob to alice", 0, 40)
	set(t, l)
	check("healed", 40, 40)
	set(t, l, "partition alice | bob on streams,rpc")
	check("streams and rpc only", 40, 40)
	set(t, l, "partition alice | bob on streams,rpc", "partition * | alice")
	check("alice cut off from all", 0, 0)
	set(t, l, "partition alice | bob on streams,rpc")
	check("again streams and rpc only", 40, 40)
	set(t, l, "partition alice | bob | carol")
	check("all peers cut off from each other", 0, 0)
	set(t, l, "partition alice | bob | carol except bob alice")
	check("partly healed", 40, 0)
	set(t, l, "partition except alice carol")
	check("replaced by a partition from all but carol", 0, 40)
}

// TestPartitionIsSilent checks that a connection through a partition hangs, and continues after the
// partition is healed.
func TestPartitionIsSilent(t *testing.T) {
	t.Parallel()
	l := startLab(t, "alice", "bob")
	bob := startEcho(t, l, "bob", RPCPort)
	conn, err := l.Network("alice").Dial(t.Context(), network.RPC, bob)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = conn.Close() }()
	b := make([]byte, 1)
	say := func() error {
		if _, err := conn.Write([]byte("x")); err != nil {
			return err
		}
		_, err := io.ReadFull(conn, b)
		return err
	}
	if err := say(); err != nil {
		t.Fatal(err)
	}
	set(t, l, "partition alice | bob")
	_ = conn.SetDeadline(time.Now().Add(500 * time.Millisecond))
	var timeout net.Error
	if err := say(); !asTimeout(err, &timeout) {
		t.Fatalf("through a cut: %v, want a timeout", err)
	}
	set(t, l)
	_ = conn.SetDeadline(time.Now().Add(30 * time.Second))
	if _, err := io.ReadFull(conn, b); err != nil { // the kernel sends the data again
		t.Errorf("after the cut was healed: %v", err)
	}
}

func asTimeout(err error, t *net.Error) bool {
	e, ok := err.(net.Error) //nolint:errorlint // connections return the error unwrapped
	*t = e
	return ok && e.Timeout()
}

func TestBandwidth(t *testing.T) {
	t.Parallel()
	l := startLab(t, "alice", "bob")
	bob := startEcho(t, l, "bob", RPCPort)
	const rate, size = 250_000, 500_000
	set(t, l, "bandwidth 250KB/s alice -> bob")
	conn, err := l.Network("alice").Dial(t.Context(), network.RPC, bob)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = conn.Close() }()
	start := time.Now()
	sent := make(chan error, 1)
	go func() {
		_, err := conn.Write(make([]byte, size))
		sent <- err
	}()
	if _, err := io.ReadFull(conn, make([]byte, size)); err != nil {
		t.Fatal(err)
	}
	if err := <-sent; err != nil {
		t.Fatal(err)
	}
	// Headers add to the size, and the first packets are not delayed.
	took := time.Since(start)
	t.Logf("%d bytes at %d B/s took %s", size, rate, took)
	if took < 1800*time.Millisecond {
		t.Errorf("%d bytes at %d B/s took only %s", size, rate, took)
	}
}

func TestFaultsThatFail(t *testing.T) {
	t.Parallel()
	l := startLab(t, "alice", "bob")
	bob := startEcho(t, l, "bob", GossipPort)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	cut := parse(t, "partition alice | bob")
	if err := l.Set(ctx, cut); err == nil {
		t.Error("there is no error for a cancelled call")
	}
	if got := comesBack(t, l, "alice", bob, 40); got != 40 {
		t.Errorf("after a cancelled call, %d of 40 packets came back", got)
	}
	if err := l.Set(t.Context(), cut); err != nil {
		t.Error(err)
	}
	if got := comesBack(t, l, "alice", bob, 0); got != 0 {
		t.Errorf("through a partition, %d of 40 packets came back", got)
	}
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
	if err := l.Set(t.Context(), cut); err == nil {
		t.Error("there is no error after Close")
	}
}

func TestSetBeforeStart(t *testing.T) {
	t.Parallel()
	l, err := New([]string{"a", "b"}, zerolog.Nop())
	if err != nil {
		t.Fatal(err)
	}
	if err := l.Set(t.Context(), nil); !errors.Is(err, net.ErrClosed) {
		t.Errorf("got %v, want net.ErrClosed", err)
	}
}

// BenchmarkAllLinks measures links, and faults on all links. The goal is 10 s for 200 peers. Bandwidth
// takes about twice that, because each pair needs a class of htb; see crowd in package kernel.
func BenchmarkAllLinks(b *testing.B) {
	need.Kernel[*MissingError](b, Try(b.Context()))
	limit := []network.Fault{{Kind: network.Bandwidth, BytesPerSecond: 1e5}}
	for name, tt := range map[string]struct {
		peers int
		link  network.Link
		rules []network.Fault
	}{
		"links/200":     {peers: 200, link: network.Link{Up: 1e6, Down: 5e6}},
		"partition/200": {peers: 200, rules: []network.Fault{{Kind: network.Partition}}},
		"loss/200":      {peers: 200, rules: []network.Fault{{Kind: network.Loss, Percent: 1}}},
		"bandwidth/50":  {peers: 50, rules: limit},
		"bandwidth/100": {peers: 100, rules: limit},
		"bandwidth/200": {peers: 200, rules: limit},
	} {
		b.Run(name, func(b *testing.B) {
			links := network.Links{Own: map[string]network.Link{}}
			for i := range tt.peers {
				links.Own[fmt.Sprint("p", i)] = tt.link
			}
			for b.Loop() {
				b.StopTimer()
				l, _ := New(slices.Sorted(maps.Keys(links.Own)), zerolog.Nop())
				err := l.Start(b.Context())
				b.StartTimer()
				err = errors.Join(err, l.SetLinks(b.Context(), links), l.Set(b.Context(), tt.rules))
				b.StopTimer()
				if err := errors.Join(err, l.Close()); err != nil {
					b.Fatal(err)
				}
				b.StartTimer()
			}
		})
	}
}
