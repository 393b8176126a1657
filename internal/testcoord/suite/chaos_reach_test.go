package suite

import (
	"slices"
	"strings"
	"testing"

	"peerlab.example/peerlab/internal/chaos"
)

// TestChaosOfOnePeer checks that chaos breaks only links that exist.
func TestChaosOfOnePeer(t *testing.T) {
	t.Parallel()
	const server = "program ./a $PORT\nready ./b\n"
	for src, want := range map[string]string{
		"peers alice\nlab chaos for 9s":                               "links", // to the bootstrap service
		"peers alice\nlab chaos at most 0 down for 9s":                "links",
		server + "peers alice\nlab chaos at most 0 down for 9s":       "prevents all of these faults",
		"peers alice\nlab chaos partition for 9s":                     "have no effect with a single peer",
		"peers alice\n[sim] lab chaos partition for 9s":               "links", // skipped
		server + "peers alice\nlab chaos for 9s &\nlab add bob":       "links",
		server + "peers alice\nlab chaos for 9s":                      "no links",
		server + "peers alice\nlab chaos kill,loss for 9s":            "no links",
		server + "peers alice\nlab chaos loss for 9s":                 "have no effect with a single peer",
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

// TestInvariantEvents checks which invariants tell chaos what work is.
func TestInvariantEvents(t *testing.T) {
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
		} else if got := len(s.InvariantEvents()); got != want {
			t.Errorf("%s: got %d tests, want %d", rule, got, want)
		}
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

func TestMoveHintOnlyWhereItApplies(t *testing.T) {
	t.Parallel()
	for kinds, want := range map[string]bool{"cloud": true, "cloud !move": false, "usual": false, "cloud,move": false} {
		src := "peers alice bob\nlab chaos " + kinds + " for 9s"
		s, err := Parse("x.lab", []byte(src), Options{Table: table(), Runners: runners})
		if err != nil {
			t.Fatal(err)
		}
		if got := s.MoveHint(); strings.Contains(got, "!move") != want {
			t.Errorf("%s: got %q, want a hint: %t", kinds, got, want)
		}
	}
}
