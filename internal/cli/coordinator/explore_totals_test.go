package coordinator

import (
	"strings"
	"testing"

	"peerlab.example/peerlab/internal/experiment/explore"
	"peerlab.example/peerlab/internal/record"
)

func TestTotalsLineHasSuccessDuringFaults(t *testing.T) {
	t.Parallel()
	got := totalsLine(explore.Totals{DuringFaults: record.RequestCounts{Requests: 8, OK: 3}})
	if want := "; during faults, 3 of 8 requests succeeded (37.5%)"; !strings.HasSuffix(got, want) {
		t.Errorf("got %q, want the suffix %q", got, want)
	}
}
