package suite

import (
	"slices"
	"strings"
	"testing"

	"peerlab.example/peerlab/internal/testcoord/chaos"
	"peerlab.example/peerlab/internal/testcoord/crew"
)

func TestLimitsGrowWithThePeers(t *testing.T) {
	t.Parallel()
	steps := strings.Repeat("lab sleep 1s\n", maxSteps+1)
	faults := "faults for 1m\n" + strings.Repeat("  lab     kill p1000 at 12.345s for 1.234s\n", 30_000) + "end\n"
	for _, c := range []struct{ src, want string }{
		{"peers p[1..1001]\n" + steps, ""},
		{"peers p[1..1000]\n" + faults, ""},
		{"peers p[1..20000]\nrepeat 20000 as i\n  repeat 100\n    p$i init\n  end\nend", ""},
		{"peers p[1..2000]\nrepeat 20001\n  p1 init\nend", "a block can run 1 to 20000 times"},
	} {
		_, err := parse("x.lab", c.src)
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%.50q: got error %v, want %q", c.src, err, c.want)
		}
	}
}

func TestOutputOfManyPeers(t *testing.T) {
	t.Parallel()
	const src = "peers p[1..50]\nany 30 noop\nall fail\nlab kill p[1..30]\nlab freeze p[1..30]\n"
	l, r, _ := runSuite(t, src, testOptions{RunOptions: RunOptions{KeepGoing: true}}, nil)
	wantStatuses(t, l, r, "2 ok", "3 FAIL", "4 ok", "5 FAIL")
	wantOutput(t, l, " and 10 more\n", "… and 30 more, so it failed at 50 peers", "… and 10 more")
	if step := r.Steps[1]; len(step.Details) != crew.FailuresShown+1 || len(step.Peers) != 50 {
		t.Errorf("got %d details, and %d peers of the failure, want the first details and all peers", len(step.Details), len(step.Peers))
	}
}

func TestFaultsOfManyPeersHaveRanges(t *testing.T) {
	t.Parallel()
	s, err := parse("x.lab", "peers p[1..10000]\nlab partition p[1..5000] | p[5001..10000]\n")
	if err != nil {
		t.Fatal(err)
	}
	fault, _ := s.Steps[0].Action.(*Fault)
	if got, want := fault.Fault.V.String(), "partition p[1..5000] | p[5001..10000]"; got != want {
		t.Errorf("got %.60s, want %s", got, want)
	}
	if cut := chaos.CutOff(s.Peers, fault.Fault.V.Rule); !slices.Equal(cut, s.Peers[:5000]) {
		t.Errorf("%d peers are cut off, want the first 5000", len(cut))
	}
}
