package suite

import (
	"context"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/testcoord/crew"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

// TestTracedMessages checks that traced messages reach the record without using the room of other
// events, and that only steps with a test of via count them.
func TestTracedMessages(t *testing.T) {
	t.Parallel()
	options := testOptions{RunOptions: RunOptions{Options: crew.Options{KeepEvents: 20}, KeepGoing: true}}
	l, r, _ := runSuite(t, `peers alice bob
all init
lab sleep 2s
expect alice event message via=packet x 50
expect alice event message x 0
expect alice within 1s event message
invariant no-duplicates
`, options, func(l *fakeLab, _ context.CancelFunc) {
		time.Sleep(time.Second)
		for range 50 {
			m := &eventv1.Message{App: "dice", Id: "same", Via: event.ViaPacket}
			l.runner.get("alice").log.Trace(&eventv1.Event{What: &eventv1.Event_Message{Message: m}})
		}
	})
	wantStatuses(t, l, r, "2 ok", "3 ok", "4 ok", "5 ok", "6 FAIL", "7 ok")
	wantOutput(t, l, "add via=packet", "nothing to judge")
}
