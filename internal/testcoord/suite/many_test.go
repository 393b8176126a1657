package suite

import (
	"slices"
	"strings"
	"testing"

	"peerlab.example/peerlab/internal/chaos"
	"peerlab.example/peerlab/internal/testkit/need"
)

func TestLimitsGrowWithThePeers(t *testing.T) {
	t.Parallel()
	need.Slow(t)
	steps := strings.Repeat("lab sleep 1s\n", maxSteps+1)
	faults := "faults for 1m\n" + strings.Repeat("  lab     kill p1000 at 12.345s for 1.234s\n", 30_000) + "end\n"
	for _, c := range []struct{ src, want string }{
		{"peers p[1..1001]\n" + steps, ""},
		{"peers p[1..1000]\n" + faults, ""},
		{"peers p[1..20000]\nrepeat 20000 as i\n  repeat 100\n    p$i init\n  end\nend", ""},
		{"peers p[1..2000]\nrepeat 20001\n  p1 init\nend", "the repeat count must be between 1 and 20000"},
	} {
		_, err := parse("x.lab", c.src)
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%.50q: got error %v, want %q", c.src, err, c.want)
		}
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
