package record

import (
	"strings"
	"testing"
	"time"
)

func TestUntested(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		keptUnsynced bool
		requests, ok int
		want         string
	}{
		{false, 0, 0, ""},
		{false, 19, 0, ""},
		{false, 100, 30, ""},
		{false, 100, 29, "not tested: progress during faults (29 of 100 requests succeeded)"},
		{true, 0, 0, "not tested: power loss ("},
		{true, 20, 0, "), progress during faults (0 of 20"},
	} {
		r := &Run{
			KeptUnsynced: tt.keptUnsynced, Peers: []string{"alice", "bob"}, Duration: time.Minute,
			Lives: []Life{{Peer: "alice", To: time.Second, End: "kill"}},
		}
		for i := range tt.requests {
			o := Operation{Workload: 1, Start: 2 * time.Second, End: 3 * time.Second, Outcome: OutcomeFailed}
			if i < tt.ok {
				o.Outcome = OutcomeOK
			}
			r.Operations = append(r.Operations, o)
		}
		if got := r.Untested(); !strings.Contains(got, tt.want) || tt.want == "" && got != "" {
			t.Errorf("%+v: got %q", tt, got)
		}
		r.Peers = r.Peers[:1]
		if got := r.Untested(); strings.Contains(got, "progress") {
			t.Errorf("%+v: got %q, although the only peer was down", tt, got)
		}
	}
}
