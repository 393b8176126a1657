package machine

import (
	"net/netip"
	"strings"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/network/transit"
)

func nameOf(ip netip.Addr) string { return peers[ip] }

// fault sets the faults of a world.
func fault(t *testing.T, w *World, lines ...string) {
	t.Helper()
	var rules []network.Fault
	for _, line := range lines {
		r, err := network.ParseFault(line)
		if err != nil {
			t.Fatal(err)
		}
		rules = append(rules, r)
	}
	w.SetFaults(rules)
}

// TestPackets shows which of 100 packets are answered.
func TestPackets(t *testing.T) {
	for rule, want := range map[string]string{
		"partition alice bob | carol": "100 answers: 0 1 2 3 4 5 6 7 8 9 10 11",
		"partition alice -> bob":      "0 answers: ",
		"partition on streams,rpc":    "100 answers: 0 1 2 3 4 5 6 7 8 9 10 11",
		"latency 30ms":                "100 answers: 0 1 2 3 4 5 6 7 8 9 10 11",
		"latency 100ms±50ms":          "100 answers: 2 1 4 9 6 3 0 5 12 8 13 10",
		"loss 20%":                    "65 answers: 1 2 3 4 6 7 9 12 14 17 18 19",
		"duplicate 10%":               "123 answers: 0 0 1 2 3 4 5 6 7 8 9 9",
		"reorder 10%":                 "100 answers: 0 1 2 3 4 5 7 8 6 9 10 11",
		"bandwidth 10B/s":             "14 answers: 0 1 2 3 4 5 6 7 8 9 10 11",
	} {
		l := newLab(t, 1)
		fault(t, l.World, rule)
		l.start(alice, "serve")
		l.start(bob, "ping", "10.0.0.1")
		l.Run(time.Minute)
		_, got, _ := strings.Cut(l.out.String(), "bob: ")
		if words := strings.Fields(got); len(words) > 14 {
			got = strings.Join(words[:14], " ")
		}
		if strings.TrimSpace(got) != strings.TrimSpace(want) {
			t.Errorf("%s: got %q, want %q", rule, got, want)
		}
	}
}

// took returns when machines connected, and how long each answer took.
func (l *lab) took(name string) string {
	var out []string
	for line := range strings.Lines(l.out.String()) {
		words := strings.Fields(line)
		switch {
		case words[1] != name+":":
		case words[2] == "connected":
			out = append(out, words[0]+":")
		default:
			out = append(out, words[len(words)-1])
		}
	}
	return strings.Join(out, " ")
}

// TestStreams shows what faults do to a connection.
func TestStreams(t *testing.T) {
	for rule, want := range map[string]string{
		"latency 30ms":          "60ms: 60ms 60ms 60ms 60ms 60ms",
		"latency 1s on rpc":     "2s: 2s 2s 2s 2s 2s",
		"latency 1s on packets": "0s: 0s 0s 0s 0s 0s",
		"loss 50%":              "2s: 1.61s 200ms 200ms 5.22s 200ms",
		"duplicate 50%":         "0s: 0s 0s 0s 0s 0s",
		"bandwidth 10B/s":       "0s: 400ms 400ms 400ms 400ms 400ms",
	} {
		l := newLab(t, 1)
		fault(t, l.World, rule)
		l.start(alice, "serve")
		l.start(bob, "stream", "10.0.0.1")
		l.Run(time.Minute)
		if got := l.took("bob"); got != want {
			t.Errorf("%s: got %s, want %s", rule, got, want)
		}
	}
}

// TestPartition cuts a connection, and an attempt to connect, for 10 s.
func TestPartition(t *testing.T) {
	for _, rule := range []string{"partition alice | bob carol", "partition alice -> bob carol", "partition bob carol -> alice", "loss 100%", "latency 100s", "latency 100s alice -> bob carol"} {
		l := newLab(t, 1)
		l.start(alice, "serve")
		l.start(bob, "stream", "10.0.0.1")
		l.Run(2500 * time.Millisecond)
		fault(t, l.World, rule)
		l.start(carol, "stream", "10.0.0.1")
		l.Run(l.Now() + 10*time.Second)
		l.SetFaults(nil)
		l.Run(time.Minute)
		if got, want := l.took("bob")+", "+l.took("carol"), "0s: 0s 0s 0s 9.5s 0s, 10s: 0s 0s 0s 0s 0s"; got != want {
			t.Errorf("%s: got %s, want %s", rule, got, want)
		}
	}
}

// TestWays checks that latency and faults draw their random numbers independently of other faults.
func TestWays(t *testing.T) {
	run := func(rules ...string) string {
		l := newLab(t, 1)
		l.SetConditions(func(from, to netip.Addr) transit.Conditions {
			return transit.Conditions{Delay: 100 * time.Millisecond, Jitter: 50 * time.Millisecond, Lost: 0.1}
		})
		fault(t, l.World, rules...)
		l.start(alice, "serve")
		l.start(bob, "ping", "10.0.0.1")
		l.start(carol, "ping", "10.0.0.1")
		l.Run(time.Minute)
		var out string
		for line := range strings.Lines(l.out.String()) {
			if _, answers, ok := strings.Cut(line, "bob: "); ok {
				out = answers
			}
		}
		return out
	}
	const loss = "loss 20% alice <-> bob"
	a, b, c, d := run(), run("loss 20% alice <-> carol"), run("loss 20% alice <-> carol", loss), run("latency 10ms", loss)
	if a != b || b == c || c != d {
		t.Errorf("a fault changed more than its own effects:\n%s%s%s%s", a, b, c, d)
	}
}

// TestForkWithFaults copies a world with faults, and with data that waits for them to change.
func TestForkWithFaults(t *testing.T) {
	l := newLab(t, 1)
	l.SetConditions(func(from, to netip.Addr) transit.Conditions {
		return transit.Conditions{Delay: 20 * time.Millisecond, Jitter: 10 * time.Millisecond}
	})
	l.start(alice, "serve")
	l.start(bob, "stream", "10.0.0.1")
	l.Run(1500 * time.Millisecond)
	fault(t, l.World, "partition alice | bob", "loss 10%")
	l.start(carol, "ping", "10.0.0.1")
	l.Run(3 * time.Second)
	l.out.Reset()
	c := l.Fork()
	defer c.Close()
	var outs []string
	for _, w := range []*World{l.World, c} {
		w.Run(w.Now() + time.Second)
		fault(t, w, "loss 10%")
		w.Run(time.Minute)
		outs = append(outs, l.out.String())
		l.out.Reset()
	}
	if outs[0] != outs[1] || !strings.Contains(outs[0], "4 took") {
		t.Errorf("the copy went on in another way:\n%s\n%s", outs[0], outs[1])
	}
}

// TestSecondAddress cuts one of the two addresses of a machine.
func TestSecondAddress(t *testing.T) {
	l, second := newLab(t, 1), netip.MustParseAddr("10.0.1.1")
	l.SetLinks(func(ip netip.Addr) string {
		if ip == second {
			return "second"
		}
		return nameOf(ip)
	}, network.Links{})
	fault(t, l.World, "partition second | bob")
	l.Add(Config{Name: "alice", IP: alice, Second: second})
	l.start(alice, "serve")
	for _, to := range []netip.Addr{alice, second} {
		l.start(bob, "ping", to.String())
		l.start(carol, "stream", to.String())
		l.Run(l.Now() + time.Minute)
	}
	got := l.out.String()
	if strings.Count(got, "carol: connected") != 2 || strings.Count(got, "bob: 100 answers") != 1 || strings.Count(got, "bob: 0 answers") != 1 {
		t.Error(got)
	}
}

// TestResetBeforeConnected checks that a reset ends an attempt to connect. Otherwise, the program would
// look at the socket again and again.
func TestResetBeforeConnected(t *testing.T) {
	l := newLab(t, 1)
	s := &Socket{machine: l.at(alice), process: l.start(alice, "idle"), stream: stream{connecting: true}}
	l.handleEvent(&event{kind: natReset, socket: s})
	if got := s.Status(); got != ECONNRESET {
		t.Errorf("got the error %d, want %d", got, ECONNRESET)
	}
}
