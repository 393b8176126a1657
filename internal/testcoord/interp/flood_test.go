package interp

import (
	"context"
	"fmt"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/testcoord/crew"
)

// TestFlood sends more events than the coordinator may store. The run must continue, store only the
// allowed number, and report the lost events. A measure still sees all.
func TestFlood(t *testing.T) {
	t.Parallel()
	const keep, flood = 100, 5000
	l, r, err := runSuite(t, `peers alice bob
measure echo from joined to message
all init
alice accuse bob
lab sleep 5s
alice echo still here
expect alice output = "still here"
expect bob members alive = 2
expect alice event message x 5000
expect measure echo max > 1us
invariant no-duplicates
invariant no-false-death
`, testOptions{RunOptions: RunOptions{Options: crew.Options{KeepEvents: keep}, KeepGoing: true}}, func(l *fakeLab, _ context.CancelFunc) {
		time.Sleep(time.Second)
		bob := l.runner.get("bob")
		for i := range flood {
			bob.group.message(bob.fakePeer, fmt.Sprint(i)) // makes two events at alice
			if i%500 == 0 {
				time.Sleep(time.Millisecond)
			}
		}
	})
	wantStatuses(t, l, r, "3 ok", "4 ok", "5 ok", "6 ok", "7 ok", "8 ok", "9 FAIL", "10 ok", "11 FAIL", "12 FAIL")
	kept := 0
	for _, e := range r.Events {
		if e.GetNode() == "alice" {
			kept++
		}
	}
	if err != nil || kept != keep || r.Missed < 2*flood-keep {
		t.Errorf("error %v, %d events of alice kept and %d lost, want %d kept and at least %d lost", err, kept, r.Missed, keep, 2*flood-keep)
	}
	// The verdicts count fewer events than r.Missed if alice still notices that bob leaves.
	const missed = " events were lost on the way to the coordinator"
	var checked int
	if _, err := fmt.Sscanf(r.Invariants[0].Err, "%d", &checked); err != nil || checked < 2*flood-keep {
		t.Errorf("got %q, want at least %d lost events", r.Invariants[0].Err, 2*flood-keep)
	}
	wantOutput(t, l, "events of alice were lost in transit, so this cannot be checked", fmt.Sprint("warning: ", checked, missed),
		"fault   this fault list may be incomplete",
		fmt.Sprintf("alice exceeded the event limit by %d (limit 100)", r.Missed))
}
