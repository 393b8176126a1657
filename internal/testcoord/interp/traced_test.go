package interp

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
	wantOutput(t, l, "add via=packet", "inconclusive")
}

// TestTraceOnlyIfNeeded checks that peers trace their messages only if a report or a line looks at them.
func TestTraceOnlyIfNeeded(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		lines        string
		report, want bool
	}{
		{"expect alice event joined # no message", false, false},
		{"invariant no-false-death", false, false},
		{"", true, true},
		{"expect alice never 1s event dropped", false, true},
		{"k = lost\nexpect alice never 1s event $k", false, true},
		{"sometimes 1 of all event sent via=send", false, true},
		{"invariant at most 0 of all event message via=packet", false, true},
		{"invariant no-silent-loss", false, true},
		{"measure m from sent to message", false, true},
		{"lab chaos freeze for 1s", false, true},
	} {
		tracing := false
		options := testOptions{RunOptions: RunOptions{Options: crew.Options{Trace: tt.report}}}
		src := "peers alice bob\nall init\nlab sleep 2s\n" + tt.lines
		l, r, _ := runSuite(t, src, options, func(l *fakeLab, _ context.CancelFunc) {
			time.Sleep(time.Second)
			tracing = l.runner.get("alice").log.Tracing()
		})
		if tracing != tt.want || r.Failed > 0 {
			t.Errorf("%q with a report %t: traced is %t, want %t and a pass\n%s", tt.lines, tt.report, tracing, tt.want, &l.out)
		}
	}
}
