package coordinator

import (
	"bytes"
	"strings"
	"testing"

	"peerlab.example/peerlab/internal/cli/cmdline"
	"peerlab.example/peerlab/internal/experiment/explore"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// An interrupted exploration does not claim that all seeds pass.
func TestExploreVerdict(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		found explore.Findings
		cut   bool
		want  string
	}{
		{explore.Findings{Runs: 2}, false, "PASS x  2 seeds, "},
		{explore.Findings{Runs: 2, Failed: 1}, false, "FAIL x  2 seeds, 1 failed in "},
		{explore.Findings{}, true, "ENDED x  0 seeds, "},
	} {
		var out bytes.Buffer
		f := &exploreCommand{}
		f.explore.Suite = &suite.Suite{Name: "x"}
		f.std.Out = &out
		if _, err := f.showFindings(&tt.found, tt.cut); err != nil || !strings.Contains("\n"+out.String(), "\n"+tt.want) {
			t.Errorf("got error %v and output %q, want a line that begins with %q", err, out.String(), tt.want)
		}
	}
}

// The help begins with the flags that every search has.
func TestExploreHelp(t *testing.T) {
	t.Parallel()
	var out bytes.Buffer
	cmd := newExplore(cmdline.Stdio{}, nil)
	cmd.SetOut(&out)
	err := cmdline.UsageFunc(cmdline.Stdio{})(cmd)
	if common, _, _ := strings.Cut(out.String(), "With --runner"); err != nil || !strings.Contains(common, "--seeds FIRST") {
		t.Errorf("got error %v and this help, want --seeds before the flags of runners:\n%s", err, &out)
	}
}
