package network

import (
	"errors"
	"net"
	"slices"
	"strings"
	"syscall"
	"testing"
)

func parseReset(t *testing.T, text string) *Fault {
	t.Helper()
	r, err := ParseReset(text)
	if err != nil {
		t.Fatal(err)
	}
	return &r
}

func TestWrongResets(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"reset":                  "column 6: the ends of the connection are missing",
		"reset a -> b":           "column 9: a reset ends both directions",
		"reset a | b for 1s":     "a reset does not last",
		"reset a | b as x":       "a reset does not last",
		"reset a | b on packets": "packets have no connections",
		"partition a | b":        "is not a kind of fault",
	} {
		if _, err := ParseReset(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got the error %v, want %q", text, err, want)
		}
	}
	if _, err := CheckFault(*parseReset(t, "reset a | b")); err == nil {
		t.Error("a reset can be set as a rule")
	}
}

// TestChoiceOfReset checks that each selected connection has the same chance, and that a connection which was not
// chosen does not matter.
func TestChoiceOfReset(t *testing.T) {
	t.Parallel()
	const keys = 3000
	r, chosen, counts := parseReset(t, "reset alice | * on rpc"), 0, make([]int, 7)
	open := []Connection{
		{Other: "bob", Channel: RPC}, {Other: "bob", Channel: RPC}, {Other: "carol", Channel: RPC},
		{Other: "bob", Channel: Streams}, {Other: Bootstrap, Channel: RPC}, {Other: Outside, Channel: RPC}, {Channel: RPC},
	}
	for i := range open {
		open[i].Reset = func() error { chosen = i; return nil }
	}
	for key := range uint64(keys) {
		other, _ := r.ResetOne("alice", open, key)
		first := chosen
		counts[first]++
		_, _ = r.ResetOne("alice", open[:2], key)
		if other != open[first].Other || other == "bob" && chosen != first {
			t.Fatalf("key %d: got %s and number %d, and without carol number %d", key, other, first, chosen)
		}
	}
	if slices.Min(counts[:3]) < 900 || slices.Max(counts[3:]) > 0 { // 1000, less four standard deviations
		t.Errorf("got the counts %v, want about 1000 for the first three", counts)
	}
	if other, err := r.ResetOne("alice", open[3:], 1); other != "" || err != nil {
		t.Errorf("got %q and the error %v, want no connection", other, err)
	}
}

// TestReset resets one of two connections while both ends read, with and without a detour.
func TestReset(t *testing.T) {
	networks(t, func(t *testing.T, n Network, ip string) {
		for _, rule := range []string{"duplicate 1% carol | dave", "latency 1ms"} {
			ln, err := n.Listen(t.Context(), ip+":0")
			if err != nil {
				t.Fatal(err)
			}
			f := NewFaults(n, 1)
			f.Bind("alice", func(addr string) string { return map[string]string{ln.Addr().String(): "bob"}[addr] }, nil)
			set(t, f, rule)
			near, far := connectOn(t, f, RPC, ln)
			spared, sparedFar := connectOn(t, f, Streams, ln)
			errs := make(chan error)
			for _, end := range []net.Conn{near, far} {
				go func() { _, err := end.Read(make([]byte, 1)); errs <- err }()
			}
			r := parseReset(t, "reset alice | bob on rpc")
			for _, want := range []string{"bob", ""} {
				if got, err := r.ResetOne("alice", f.Connections(), 1); got != want || err != nil {
					t.Fatalf("%s: got %q and the error %v, want %q", rule, got, err, want)
				}
			}
			_, err = near.Write([]byte("x"))
			for _, err := range []error{<-errs, <-errs, err} {
				if !errors.Is(err, syscall.ECONNRESET) {
					t.Errorf("%s: got the error %v, want a reset", rule, err)
				}
			}
			passes(t, spared, sparedFar, noise(10), 10, nil) // closes it
			if err := near.Close(); err != nil || len(f.Connections()) > 0 {
				t.Errorf("%s: after Close, got the error %v and the connections %v", rule, err, f.Connections())
			}
			_, _, _, _ = far.Close(), sparedFar.Close(), ln.Close(), f.Close()
		}
	})
}

func connectOn(t *testing.T, f *Faults, ch Channel, ln net.Listener) (near, far net.Conn) {
	t.Helper()
	near, err := f.Dial(t.Context(), ch, ln.Addr().String())
	if err == nil {
		far, err = ln.Accept()
	}
	if err != nil {
		t.Fatal(err)
	}
	return near, far
}
