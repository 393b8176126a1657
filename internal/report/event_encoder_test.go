package report

import (
	"testing"

	"peerlab.example/peerlab/internal/record"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

// TestLateSent checks that each event refers to the row of its message, even if a message arrived
// before its "sent" event.
func TestLateSent(t *testing.T) {
	t.Parallel()
	message := func(id string, receivers ...string) *eventv1.Message {
		return &eventv1.Message{App: "chat", Id: id, From: "alice", Text: "text of " + id, Receivers: receivers}
	}
	got := encode([]record.Event{
		{Event: &eventv1.Event{What: &eventv1.Event_Message{Message: message("m1")}}},
		{Event: &eventv1.Event{What: &eventv1.Event_Sent{Sent: message("m1", "bob")}}},
		{Event: &eventv1.Event{What: &eventv1.Event_Message{Message: message("m2")}}},
	}, 0, nil)
	for i, want := range []string{"text of m1", "text of m1", "text of m2"} {
		row := got.Messages[got.About[i]]
		if text := got.Words[row[3].(int)]; text != want {
			t.Errorf("event %d refers to %q, want %q", i, text, want)
		}
	}
}
