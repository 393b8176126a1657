package netns

import (
	"context"
	"errors"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/rs/zerolog"

	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/system/netns/flow"
)

func TestQueues(t *testing.T) {
	t.Parallel()
	const begin = `qdisc replace dev eth0 root blackhole
qdisc replace dev eth0 root handle 1: htb default 2
class add dev eth0 parent 1: classid 1:1 htb rate 100gbit quantum 60000
class add dev eth0 parent 1: classid 1:2 htb rate 100gbit quantum 60000
qdisc add dev eth0 parent 1:2 blackhole`
	const end = `
filter add dev eth0 parent 1: protocol all pref 65000 u32 match u32 0 0 flowid 1:1`
	tests := map[string]struct {
		shapes []shape
		lines  string
	}{
		"a partition": {[]shape{{1, flow.Everything, flow.Flow{Drop: true}}}, `
filter add dev eth0 parent 1: protocol ip pref 1 u32 match ip dst 10.213.0.3/32 flowid 1:2`},
		"latency and loss of packets only": {[]shape{{0, flow.Packets, flow.Flow{Latency: 50 * time.Millisecond, Jitter: 5 * time.Millisecond, Loss: 0.2}}}, `
class add dev eth0 parent 1: classid 1:10 htb rate 100gbit quantum 60000
qdisc add dev eth0 parent 1:10 netem limit 66000 delay 50000us 5000us loss random 20.000000%
filter add dev eth0 parent 1: protocol ip pref 1 u32 match ip dst 10.213.0.2/32 match ip protocol 17 0xff flowid 1:10`},
		"bandwidth of rpc only": {[]shape{{0, flow.Streams, flow.Flow{}}, {0, flow.RPC, flow.Flow{Bandwidth: 1e6}}}, `
filter add dev eth0 parent 1: protocol ip pref 1 u32 match ip dst 10.213.0.2/32 match ip protocol 6 0xff match ip dport 7946 0xffff flowid 1:1
filter add dev eth0 parent 1: protocol ip pref 1 u32 match ip dst 10.213.0.2/32 match ip protocol 6 0xff match ip sport 7946 0xffff flowid 1:1
class add dev eth0 parent 1: classid 1:11 htb rate 1000000bps quantum 60000
filter add dev eth0 parent 1: protocol ip pref 2 u32 match ip dst 10.213.0.2/32 match ip protocol 6 0xff flowid 1:11`},
		"duplicated": {[]shape{{0, flow.Everything, flow.Flow{Duplicate: 0.1}}, {1, flow.Everything, flow.Flow{Duplicate: 0.1}}}, `
class add dev eth0 parent 1: classid 1:10 htb rate 100gbit quantum 60000
qdisc add dev eth0 parent 1:10 netem limit 66000 duplicate 10.000000%
filter add dev eth0 parent 1: protocol ip pref 1 u32 match ip dst 10.213.0.2/32 flowid 1:10
filter add dev eth0 parent 1: protocol ip pref 2 u32 match ip dst 10.213.0.3/32 flowid 1:10`},
		"reordered": {[]shape{{0, flow.Everything, flow.Flow{Reorder: 0.05}}}, `
class add dev eth0 parent 1: classid 1:10 htb rate 100gbit quantum 60000
qdisc add dev eth0 parent 1:10 netem limit 66000 delay 10000us 0us reorder 95.000000%
filter add dev eth0 parent 1: protocol ip pref 1 u32 match ip dst 10.213.0.2/32 flowid 1:10`},
	}
	l, err := New([]string{"alice"}, zerolog.Nop())
	if err != nil {
		t.Fatal(err)
	}
	for name, tt := range tests {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if diff := cmp.Diff(begin+tt.lines+end, strings.Join(l.queues("eth0", "dst", tt.shapes), "\n")); diff != "" {
				t.Error(diff)
			}
		})
	}
}

// set replaces all rules.
func set(t *testing.T, l *Namespaces, rules ...string) {
	t.Helper()
	if err := l.Set(t.Context(), parse(t, rules...)); err != nil {
		t.Fatal(err)
	}
}

func parse(t *testing.T, texts ...string) (rules []network.Rule) {
	t.Helper()
	for _, text := range texts {
		r, err := network.ParseRule(text)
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

func TestShapesOfSeveralFaults(t *testing.T) {
	t.Parallel()
	l, err := New([]string{"alice", "bob"}, zerolog.Nop())
	if err != nil {
		t.Fatal(err)
	}
	rules := parse(t,
		"latency 1s alice -> bob", "loss 50% alice | bob on packets", "latency 2s±1s alice -> bob on rpc",
		"loss 50% bob -> alice on packets", "bandwidth 2KB/s bob -> bootstrap", "bandwidth 1KB/s * -> bootstrap except alice bootstrap",
		"partition bootstrap -> bob", "duplicate 25% bootstrap -> bob", "duplicate 25% alice | bob on packets",
	)
	const bootstrap, alice, bob = 0, 1, 2
	slow := flow.Flow{Latency: time.Second}
	want := map[string][]shape{
		"bootstrap": {{bob, flow.Everything, flow.Flow{Drop: true}}},
		"alice": {
			{bob, flow.Packets, flow.Flow{Latency: time.Second, Loss: 0.5}}, {bob, flow.Streams, slow},
			{bob, flow.RPC, flow.Flow{Latency: 3 * time.Second, Jitter: time.Second}},
		},
		"bob": {
			{bootstrap, flow.Everything, flow.Flow{Bandwidth: 1000}}, {alice, flow.Packets, flow.Flow{Loss: 0.75}},
			{alice, flow.Streams, flow.Flow{}}, {alice, flow.RPC, flow.Flow{}},
		},
	}
	twice := flow.Flow{Duplicate: 0.25}
	copies := map[string][]shape{
		"bootstrap": {{bob, flow.Broadcasts, flow.Flow{Bandwidth: 1000}}},
		"alice":     {{bob, flow.Broadcasts, twice}, {bob, flow.Packets, twice}, {bob, flow.Streams, flow.Flow{}}, {bob, flow.RPC, flow.Flow{}}},
		"bob": {
			{bootstrap, flow.Broadcasts, flow.Flow{Drop: true, Duplicate: 0.25}}, {alice, flow.Broadcasts, twice},
			{bootstrap, flow.Everything, twice}, {alice, flow.Packets, twice}, {alice, flow.Streams, flow.Flow{}}, {alice, flow.RPC, flow.Flow{}},
		},
	}
	for name, want := range want {
		sent, received := l.shapes(l.peers[name], rules)
		if err := checkDuplicates(received); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		if diff := cmp.Diff([][]shape{want, copies[name]}, [][]shape{sent, received}, cmp.AllowUnexported(shape{})); diff != "" {
			t.Errorf("%s: %s", name, diff)
		}
	}
	rules = append(rules, parse(t, "duplicate 10% alice -> bob")...)
	if _, received := l.shapes(l.peers["bob"], rules); checkDuplicates(received) == nil {
		t.Error("different percentages of duplicates for one receiver were accepted")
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
