package sim

import (
	"strings"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/record"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

func TestDiff(t *testing.T) {
	t.Parallel()
	run := func() *record.Run {
		return &record.Run{
			Suite: "x", Steps: []record.Step{{Line: 3, Text: "alice init"}}, Lives: []record.Life{{Peer: "alice", To: time.Second}},
			Events: []record.Event{{At: 1, Event: &eventv1.Event{Node: "alice", Seq: 1}}},
		}
	}
	if d := Diff(run(), run()); d != "" {
		t.Errorf("two equal runs differ: %s", d)
	}
	for want, change := range map[string]func(*record.Run){
		"event 1 is 0.000s alice":                       func(r *record.Run) { r.Events[0].At++ },
		"1 events in the first run and 0 in the second": func(r *record.Run) { r.Events = nil },
		"line 3 is":            func(r *record.Run) { r.Steps[0].Err = "no" },
		"their results differ": func(r *record.Run) { r.Lives[0].To++ },
	} {
		other := run()
		change(other)
		if d := Diff(run(), other); !strings.Contains(d, want) {
			t.Errorf("got %q, want %q", d, want)
		}
	}
}
