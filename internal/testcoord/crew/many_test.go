package crew

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/record"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

func numbered(n int) (names []string) {
	for i := range n {
		names = append(names, fmt.Sprint("p", i+1))
	}
	return names
}

func TestManyDeathsAreOneProblem(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		_, run := live(t, numbered(100), Options{}, time.Minute, 5*time.Second)
		if len(run.Problems) != FailuresShown+1 {
			t.Fatalf("got %d problems", len(run.Problems))
		}
		last := run.Problems[FailuresShown]
		if !strings.Contains(last.Text, "died: exit status 1; 79 more peers failed, too: p") || len(last.Peers) != 80 {
			t.Errorf("the last problem is %q, at %d peers", last.Text, len(last.Peers))
		}
	})
}

// sluggish is a Program whose Start takes a second, whatever becomes of its context.
type sluggish struct{ *mortal }

func (s sluggish) Start(ctx context.Context, name string, m Machine) (Process, error) {
	<-time.After(time.Second)
	return s.mortal.Start(ctx, name, m)
}

func TestCancelledStartLaunchesNoMore(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		m, names := &mortal{lives: []time.Duration{time.Hour}}, numbered(5*launchesAtOnce)
		c := New(names, Options{Book: record.New(record.Run{}), Program: sluggish{m}, Machine: func(string) Machine { return Bare{} }})
		defer c.Close()
		ctx, stop := context.WithTimeout(t.Context(), 1500*time.Millisecond)
		defer stop()
		if err := c.Start(ctx, names); err == nil || len(m.starts) != 2*launchesAtOnce {
			t.Errorf("got %d processes and the error %v, want those of two rounds, and an error", len(m.starts), err)
		}
	})
}

func TestLimitsGrowWithThePeers(t *testing.T) {
	t.Parallel()
	for _, needed := range []bool{false, true} {
		c := New(numbered(2000), Options{Book: record.New(record.Run{}), Trace: true, NeedsTrace: needed})
		c.messages.count = KeepMessages
		for range 5 {
			c.TraceMessage("p1", &eventv1.Event{What: &eventv1.Event_Sent{Sent: &eventv1.Message{Via: event.ViaPacket}}})
		}
		run := c.RecordForChecks()
		if kept, left := len(run.Events), run.LeftOut[record.MessageEvents]; needed && kept != 5 || !needed && left != 5 {
			t.Errorf("with NeedsTrace=%v, %d events are kept and %d left out", needed, kept, left)
		}
		if c.opt.StartTimeout != time.Minute || c.endTimeout() != 20*time.Second {
			t.Errorf("the peers get %s to start, and %s to end", c.opt.StartTimeout, c.endTimeout())
		}
	}
}
