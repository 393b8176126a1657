package suite

import (
	"os"
	"slices"
	"strings"
	"testing"

	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/chaos"
)

// TestChaosOfOnePeer checks that chaos breaks only links that exist.
func TestChaosOfOnePeer(t *testing.T) {
	t.Parallel()
	const server = "program ./a $PORT\nready ./b\n"
	for src, want := range map[string]string{
		"peers alice\nlab chaos for 9s":                               "links", // to the bootstrap service
		"peers alice\nlab chaos at most 0 down for 9s":                "links",
		server + "peers alice\nlab chaos at most 0 down for 9s":       "allows no fault",
		"peers alice\nlab chaos partition for 9s":                     "cannot reach anything with a single peer",
		"peers alice\n[sim] lab chaos partition for 9s":               "links", // skipped
		server + "peers alice\nlab chaos for 9s &\nlab add bob":       "links",
		server + "peers alice\nlab chaos for 9s":                      "no links",
		server + "peers alice\nlab chaos kill,loss for 9s":            "no links",
		server + "peers alice\nlab chaos loss for 9s":                 "cannot reach anything with a single peer",
		server + "peers alice bob\nlab chaos for 9s":                  "links",
		server + "env B = $BOOTSTRAP\npeers a\nlab chaos loss for 9s": "links",
	} {
		s, err := Parse("x.lab", []byte(src), Options{Table: table(), Runners: runners, Runner: "netns"})
		got := "no links"
		if err != nil {
			got = err.Error()
		} else if slices.ContainsFunc(s.Chaos[0].Action.(*Chaos).Kinds, chaos.Kind.OfNetwork) {
			got = "links"
		}
		if got != want && (err == nil || !strings.Contains(got, want)) {
			t.Errorf("%q: got %q, want %q", src, got, want)
		}
	}
}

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

// TestJudgedEvents checks which invariants tell chaos what work is.
func TestJudgedEvents(t *testing.T) {
	t.Parallel()
	for rule, want := range map[string]int{
		"all agree on event message text per seq": 1,
		"at most 1 of all event sent per seq":     1,
		"at most 0 of all event lost":             0,
		"at most 1 of all members alive = 1":      0,
	} {
		s, err := Parse("x.lab", []byte("peers a b\ninvariant "+rule), Options{Table: chatTable(t), Runners: runners, Runner: "sim"})
		if err != nil {
			t.Errorf("%s: %v", rule, err)
		} else if got := len(s.judgedEvents()); got != want {
			t.Errorf("%s: got %d tests, want %d", rule, got, want)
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

// TestUsualKeepsANamedKind has an application, whose plain chaos has no stalls.
func TestUsualKeepsANamedKind(t *testing.T) {
	t.Parallel()
	for kinds, want := range map[string]bool{"usual": false, "usual,stall": true} {
		s, err := parseFor("sim", "peers alice bob\nlab chaos "+kinds+" for 10s")
		if err != nil {
			t.Fatal(err)
		}
		if got := s.Chaos[0].Action.(*Chaos).Kinds; slices.Contains(got, chaos.Stall) != want {
			t.Errorf("%s: got the kinds %v; want stalls: %t", kinds, got, want)
		}
	}
}
