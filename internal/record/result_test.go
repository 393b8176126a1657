package record

import (
	"testing"
	"time"
)

// TestCrashComesFirst lets a step and a peer fail at the same virtual time. Only a crash is known to be the cause.
func TestCrashComesFirst(t *testing.T) {
	t.Parallel()
	for end, want := range map[string]string{"died": "problem", "kill": "step"} {
		r := Run{
			Steps:    []Step{{Text: "step", Status: Failed, Duration: time.Second}},
			Problems: []Problem{{Text: "problem", At: time.Second}},
			Lives:    []Life{{Peer: "alice", To: time.Second, End: end}},
		}
		if got := r.Failures()[0].Text; got != want {
			t.Errorf("%s: the first failure is the %s, want the %s", end, got, want)
		}
	}
}
