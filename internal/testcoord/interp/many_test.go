package interp

import (
	"testing"

	"peerlab.example/peerlab/internal/testcoord/crew"
)

func TestOutputOfManyPeers(t *testing.T) {
	t.Parallel()
	const src = "peers p[1..50]\nany 30 noop\nall fail\nlab kill p[1..30]\nlab freeze p[1..30]\n"
	l, r, _ := runSuite(t, src, testOptions{RunOptions: RunOptions{KeepGoing: true}}, nil)
	wantStatuses(t, l, r, "2 ok", "3 FAIL", "4 ok", "5 FAIL")
	wantOutput(t, l, " and 10 more\n", "… and 30 more (50 peers failed in total)", "… and 10 more")
	if step := r.Steps[1]; len(step.Details) != crew.FailuresShown+1 || len(step.Peers) != 50 {
		t.Errorf("got %d details, and %d peers of the failure, want the first details and all peers", len(step.Details), len(step.Peers))
	}
}
