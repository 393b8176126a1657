package crew

import (
	"testing"
	"time"

	"peerlab.example/peerlab/internal/event"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

func TestEmittedAndLoggedCountsOnce(t *testing.T) {
	t.Parallel()
	line := func(text string) *eventv1.Event { return event.OfLine(&eventv1.LogLine{Text: "event=won " + text}) }
	emitted := line("term=1")
	emitted.Seq = 1
	for i, tt := range []struct {
		first, second *eventv1.Event
		after         time.Duration
		want          bool
	}{
		{emitted, line("term=1 msg=a"), 0, true},
		{line("term=1 msg=a"), emitted, 0, true},
		{emitted, line("term=2"), 0, false},
		{emitted, line("term=1"), time.Minute, false},
		{emitted, emitted, 0, false},
	} {
		var seen duplicateFilter
		if seen.isDuplicate(tt.first, 0) || seen.isDuplicate(tt.second, tt.after) != tt.want || seen.isDuplicate(tt.second, tt.after) {
			t.Errorf("case %d: want %t, and only for the second event", i, tt.want)
		}
	}
}
