package event

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

func sentVia(via string) *eventv1.Event {
	return &eventv1.Event{What: &eventv1.Event_Sent{Sent: &eventv1.Message{Via: via}}}
}

func TestView(t *testing.T) {
	t.Parallel()
	for content, want := range map[string]string{
		"": "", "grüß\n": "grüß\n", "a\x1b": "0x611b", "\xff": "0xff",
		strings.Repeat("€", 100):    strings.Repeat("€", 53) + "…",
		strings.Repeat("\x80", 200): "0x" + strings.Repeat("80", 40) + "…",
	} {
		if got := View([]byte(content)); got != want {
			t.Errorf("View(%q) = %q, want %q", content, got, want)
		}
	}
}

// TestTrace checks that packets wait for each other, keep their place among logged events, and are bounded.
func TestTrace(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		l := New("alice", 10)
		r := l.Read(0)
		l.Trace(sentVia(ViaNode)) // tracing is off
		l.StartTracing()
		defer l.StopTracing()
		more, begin := r.Take(9).More, time.Now()
		l.Trace(sentVia(ViaPacket))
		if <-more; time.Since(begin) != batchWait {
			t.Errorf("a packet waited for %s of virtual time, want %s", time.Since(begin), batchWait)
		}
		l.Emit(&eventv1.Event{})
		l.Trace(sentVia(ViaSend))
		var got []string
		for _, e := range r.Take(9).Events {
			got = append(got, TracedVia(e))
		}
		if want := []string{ViaPacket, "", ViaSend}; !slices.Equal(got, want) || l.Last() != 1 {
			t.Errorf("got %q and %d logged events, want %q and 1", got, l.Last(), want)
		}
		for e, n := sentVia(ViaPacket), 0; n < maxTraced; n++ {
			l.Trace(e)
		}
		if b := r.Take(maxTraced); len(b.Events) != maxTraced-2 || b.LeftOut != 2 || b.Missed != 0 {
			t.Errorf("got %d events, %d left out and %d missed, want only 2 left out", len(b.Events), b.LeftOut, b.Missed)
		}
	})
}
