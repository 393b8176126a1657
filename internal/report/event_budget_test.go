package report

import (
	"slices"
	"strconv"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/record"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

func TestFullPageDropsOrdinaryMessagesFirst(t *testing.T) {
	t.Parallel()
	events := []record.Event{
		{Event: &eventv1.Event{What: &eventv1.Event_Fault{Fault: &eventv1.Fault{}}}},
		{Event: &eventv1.Event{What: &eventv1.Event_Custom{Custom: &eventv1.Custom{}}}},
		{Event: &eventv1.Event{What: &eventv1.Event_Lost{Lost: &eventv1.Member{}}}},
	}
	for i := range PageEvents / 2 {
		m, at := &eventv1.Message{Id: strconv.Itoa(i)}, time.Duration(i)
		events = append(events,
			record.Event{At: at, Event: &eventv1.Event{What: &eventv1.Event_Sent{Sent: m}}},
			record.Event{At: at + 1, Event: &eventv1.Event{What: &eventv1.Event_Message{Message: m}}})
	}
	got := selectEvents(events, time.Hour, evidenceOf(&pageFailure{Messages: []string{"0"}}))
	// The evidence stays. The next two messages are furthest from the focus, and go as a whole.
	if want := slices.Concat(events[:5], events[9:]); !slices.Equal(got, want) {
		t.Errorf("got %d events that begin with %v, want %d that begin with %v", len(got), got[:7], len(want), want[:7])
	}
}

func TestThinKeepsTheNearestAndTheWhole(t *testing.T) {
	t.Parallel()
	all := []time.Duration{0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11}
	got := downsample(all, 6, func(d time.Duration) time.Duration { return 11 - d })
	if want := []time.Duration{0, 5, 9, 10, 11}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
