package suite

import (
	"slices"
	"strings"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/chaos"
)

func parseOn(t *testing.T, runner, src string) (*Suite, error) {
	t.Helper()
	return Parse("x.lab", []byte(src), Options{Table: chatTable(t), Runners: runners, Runner: runner})
}

func TestDiskMistakes(t *testing.T) {
	t.Parallel()
	const cannot = `the runner "process" cannot fail, slow, corrupt or sync a disk`
	for _, c := range []struct{ runner, lines, want string }{
		{"process", "lab disk alice failing", cannot},
		{"process", "lab disk alice slow 1s", cannot},
		{"process", "lab disk alice corrupt", cannot},
		{"process", "lab disk alice sync", cannot},
		{"process", "lab chaos usual,failing for 1s", cannot},
		{"process", "faults for 5s\nlab disk alice corrupt at 1s\nend", cannot},
		{"sim", "lab disk alice slow", "a duration such as"},
		{"sim", "lab disk alice slow 0s", "the duration must be positive"},
		{"sim", "lab disk alice failing 1s", "invalid disk fault"},
		{"sim", "lab disk alice corrupt a b", "invalid disk fault"},
		{"sim", "lab disk alice corrupt [a", "invalid file pattern"},
		{"sim", "lab disk alice corrupt $SELF.db", "$SELF and $I do not work in a pattern"},
		{"sim", "lab disk alice corrupt for 1s", `"corrupt" has no duration`},
		{"sim", "faults for 5s\nlab disk alice sync at 1s for 1s\nend", "example: lab disk alice sync at 2s"},
		{"sim", "faults for 5s\nlab disk alice failing at 1s\nend", "a fixed start time and duration"},
		{"sim", "lab chaos at most 2 corrupt for 1s", `no effect without the kind "corrupt"`},
		{"sim", "lab chaos corrupt at most 0 corrupt for 1s", "this prevents all corruption"},
	} {
		if _, err := parseOn(t, c.runner, c.lines); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%q: got the error %v, want %q", c.lines, err, c.want)
		}
	}
}

// TestDiskFaultsRoundTrip checks that a block repeats a fault from its text, whatever the names of the peers.
func TestDiskFaultsRoundTrip(t *testing.T) {
	t.Parallel()
	for _, peer := range []string{"alice", "slow", "corrupt", "sync"} {
		for _, want := range []chaos.Fault{
			{Kind: chaos.Disk, State: "full", For: time.Second}, {Kind: chaos.Failing, For: time.Second},
			{Kind: chaos.Slow, Delay: 20 * time.Millisecond, For: time.Second}, {Kind: chaos.Sync},
			{Kind: chaos.Corrupt}, {Kind: chaos.Corrupt, Glob: "wal/*.log"}, {Kind: chaos.Corrupt, Glob: "a b"},
		} {
			want.Peers = []string{peer}
			line := "lab " + want.String() + " at 1s"
			if want.For > 0 {
				line += " for 1s"
			}
			s, err := parseOn(t, "sim", "peers "+peer+"\nfaults for 5s\n"+line+"\nend")
			if err != nil {
				t.Errorf("%s: %v", line, err)
				continue
			}
			got := s.Steps[0].Action.(*Faults).List[0]
			if got.Peers = want.Peers; got.String() != want.String() {
				t.Errorf("got %s, want %s", got, want)
			}
		}
	}
}

func TestDiskKindsAreOptIn(t *testing.T) {
	t.Parallel()
	const steps = "peers alice bob\nall init\nlab sleep 1s\n"
	plain, err := parseOn(t, "sim", steps)
	if err != nil {
		t.Fatal(err)
	}
	all, _ := plain.AllChaos(time.Second)
	for _, line := range []string{"lab chaos for 1s", "lab chaos usual,disk for 1s", all} {
		s, err := parseOn(t, "sim", steps+line)
		if err != nil {
			t.Fatal(err)
		}
		if kinds := s.Chaos[0].Action.(*Chaos).Kinds; slices.ContainsFunc(kinds, chaos.Kind.OfSimulatedDisk) {
			t.Errorf("%s has the kinds %v", line, kinds)
		}
	}
}
