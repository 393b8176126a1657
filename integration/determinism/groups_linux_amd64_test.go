package determinism

import (
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"peerlab.example/peerlab/integration/program"
)

func TestSeedsOfAGroupShareOnlyTheirStart(t *testing.T) {
	type choices struct{ early, late, corruption string }
	peerlab := program.Peerlab(t, program.Simulates)
	choicesOf := func(seed, args string) choices {
		args += " --fast testdata/group.lab --set chosen=" + seed
		out, err := exec.CommandContext(t.Context(), peerlab, strings.Fields(args)...).CombinedOutput()
		sums := regexp.MustCompile(`sums (\d+) (\d+) (\d+)`).FindStringSubmatch(string(out))
		if sums == nil {
			t.Fatalf("%s: %v\n%s", args, err, out)
		}
		return choices{sums[1], sums[2], sums[3]}
	}
	alone := choicesOf("3", "run --seed 3")
	for _, args := range []string{
		"explore --jobs 1 --seeds 1..4",
		"explore --jobs 2 --seeds 2..6",
		"explore --jobs 1 --seeds 1..4 --shard 1/2 --out " + t.TempDir(),
		"run --seed 3 --dump " + t.TempDir(),
	} {
		if got := choicesOf("3", args); got != alone {
			t.Errorf("%s: got %+v, want %+v", args, got, alone)
		}
	}
	if got := choicesOf("4", "run --seed 4"); got.early != alone.early || got.late == alone.late || got.corruption == alone.corruption {
		t.Errorf("seeds 3 and 4 have %+v and %+v, want only the same start", alone, got)
	}
	if got := choicesOf("5", "run --seed 5"); got.early == alone.early {
		t.Error("seeds 3 and 5 have the same start")
	}
}
