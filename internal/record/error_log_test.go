package record

import (
	"slices"
	"testing"
	"time"

	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

func TestErrorLinesAreTheLastOfEachPeer(t *testing.T) {
	t.Parallel()
	var events []Event
	for i, l := range [][3]string{
		{"bob", "error", "halted"}, {"alice", "error", "first"}, {"alice", "error", "second"}, {"alice", "error", "third"},
		{"bob", "warn", "harmless"}, {"carol", "error", "not concerned"}, {"bob", "error", "too late"},
	} {
		line := &eventv1.Event_LogLine{LogLine: &eventv1.LogLine{Level: l[1], Text: l[2]}}
		events = append(events, Event{At: time.Duration(i) * time.Second, Event: &eventv1.Event{Node: l[0], What: line}})
	}
	got := ErrorLines(LoggedErrors(events, []string{"alice", "bob"}, 0, 5*time.Second))
	want := []string{"bob at 0.000 s: halted", "alice at 2.000 s: second", "alice at 3.000 s: third"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
