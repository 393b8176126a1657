package coordinator

import (
	"strings"
	"testing"

	"peerlab.example/peerlab/internal/experiment/explore"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/sim"
)

func TestTotalsLineHasSuccessDuringFaults(t *testing.T) {
	t.Parallel()
	got := totalsLine(explore.Totals{DuringFaults: record.RequestCounts{Requests: 8, OK: 3}})
	if want := "; during faults, 3 of 8 requests succeeded (37.5%)"; !strings.HasSuffix(got, want) {
		t.Errorf("got %q, want the suffix %q", got, want)
	}
}

func TestStartsLine(t *testing.T) {
	t.Parallel()
	shared := sim.Spec{SharesStarts: true}
	for _, tt := range []struct {
		search explore.Config
		runs   int
		want   string
	}{
		{explore.Config{}, 8, ""},
		{explore.Config{Spec: shared}, 8, "starts: 3 for 8 seeds"},
		{explore.Config{Spec: shared}, 5, "starts: at most 3 for 5 seeds"},
		{explore.Config{Spec: shared, Shard: explore.Shard{Number: 2, Of: 2}}, 4, "starts: 2 for 4 seeds"},
		{explore.Config{Spec: shared, Shard: explore.Shard{Number: 1, Of: 4}}, 2, ""},
	} {
		line := startsLine(&tt.search, &explore.Findings{First: 2, Last: 9, Runs: tt.runs})
		if got, _, _ := strings.Cut(line, ";"); got != tt.want {
			t.Errorf("%d runs of shard %v: got %q, want %q", tt.runs, tt.search.Shard, got, tt.want)
		}
	}
}
