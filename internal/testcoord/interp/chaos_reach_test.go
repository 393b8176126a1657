package interp

import (
	"os"
	"slices"
	"strings"
	"testing"

	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/record"
)

// TestChaosWithoutPackets checks that chaos duplicates and reorders packets only if there are any.
func TestChaosWithoutPackets(t *testing.T) {
	t.Parallel()
	for _, onlyTCP := range []bool{false, true} {
		opt := testOptions{RunOptions: RunOptions{Seed: 1, RunnerName: "sim", OnlyTCP: func() bool { return onlyTCP }}, CheckedFor: "sim"}
		_, r, err := runSuite(t, "peers alice bob\nlab chaos duplicate,reorder,loss every 1s for 1m", opt, nil)
		if err != nil || !r.OK() {
			t.Fatalf("got the error %v, want a passed run", err)
		}
		onlyLoss := !slices.ContainsFunc(r.TimedFaults, func(f record.TimedFault) bool { return !strings.HasPrefix(f.What, "loss") })
		if onlyLoss != onlyTCP {
			t.Errorf("only TCP is %t: got the faults %v", onlyTCP, r.TimedFaults)
		}
	}
}

// TestChaosWithoutRights checks which kinds plain chaos can do without.
func TestChaosWithoutRights(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		kinds  string
		denied network.FaultKind
		passes bool
		want   string
	}{
		{"usual", network.Reset, true, "without reset: permission denied"},
		{"usual", network.Partition, false, "partition: permission denied"},
		{"usual,reset", network.Reset, false, "reset: permission denied"},
		{"reset,loss", network.Reset, false, "reset: permission denied"},
	} {
		lacks := func(k network.FaultKind) error { return map[network.FaultKind]error{tt.denied: os.ErrPermission}[k] }
		opt := testOptions{RunOptions: RunOptions{Seed: 1, Lacks: lacks}}
		l, r, _ := runSuite(t, "peers alice bob\nlab chaos "+tt.kinds+" for 10s", opt, nil)
		if r.OK() != tt.passes {
			t.Errorf("%s, without the right to %s: got\n%s", tt.kinds, tt.denied, l.out.String())
		}
		wantOutput(t, l, tt.want)
	}
}

// TestNamingARareKind checks that "usual,stop" stops peers more often than plain chaos does.
func TestNamingARareKind(t *testing.T) {
	t.Parallel()
	stops := func(kinds string) (n int) {
		for seed := range uint64(10) {
			faults := timedFaults(runSeed(t, seed, "peers alice bob carol\nlab chaos "+kinds+" every 1s longest 1s for 1m"))
			n += strings.Count(strings.Join(faults, "\n"), "lab stop ")
		}
		return n
	}
	if usual, named := stops("usual"), stops("usual,stop"); 4*named <= 5*usual {
		t.Errorf("got %d stops, and %d if the line names them; want clearly more", usual, named)
	}
}
