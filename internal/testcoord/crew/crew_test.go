package crew

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/goleak"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/record"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
	testcoordv1 "peerlab.example/peerlab/proto/peerlab/testcoord/v1"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// TestEventsComeBeforeOutcomes checks that a command ends only after all its events have arrived,
// so that later expectations see them.
func TestEventsComeBeforeOutcomes(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := New([]string{"alice"}, Options{Book: record.New(record.Run{})})
		p := c.peers["alice"]
		c.mu.Lock()
		current := c.newInstance(p)
		current.session = newSession(t.Context())
		c.instanceUp(current)
		c.mu.Unlock()
		k := c.send(t.Context(), "alice", &testcoordv1.Run{Line: "noop"}, false)
		c.receive(current, &testcoordv1.AttachRequest{What: &testcoordv1.AttachRequest_Done{Done: &testcoordv1.Done{Step: k.id, EventSeq: 5}}})
		if isClosed(k.ended) {
			t.Error("the command ended before its events arrived")
		}
		e := &eventv1.Event{Seq: 2}
		c.receive(current, &testcoordv1.AttachRequest{What: &testcoordv1.AttachRequest_Events{Events: &testcoordv1.Events{Events: []*eventv1.Event{e}}}})
		if isClosed(k.ended) {
			t.Error("the command ended before its last event arrived")
		}
		c.receive(current, &testcoordv1.AttachRequest{What: &testcoordv1.AttachRequest_Events{Events: &testcoordv1.Events{Missed: 3}}})
		if !isClosed(k.ended) || p.Missed != 3 {
			t.Error("a command waits forever for lost events")
		}
	})
}

// crashing is a Program whose only process ends when the test closes the channel.
type crashing struct {
	Process
	done chan struct{}
}

func (crashing) Attaches() bool                                                   { return true }
func (crashing) Ready(context.Context, string, Machine) error                     { return nil }
func (crashing) StaysReady(context.Context, string, Machine, time.Duration) error { return nil }
func (crashing) Commands(string, Machine) *command.Table                          { return nil }
func (c crashing) Start(context.Context, string, Machine) (Process, error)        { return c, nil }
func (c crashing) Done() <-chan struct{}                                          { return c.done }
func (crashing) Status() string                                                   { return "exit status 2" }
func (crashing) Signal(Signal) error                                              { return nil }
func (crashing) Tail(int) []string                                                { return nil }

// TestCrashBeforeClose checks that a peer that dies just before the end of the run makes it fail.
func TestCrashBeforeClose(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		peer, book := crashing{done: make(chan struct{})}, record.New(record.Run{})
		c := New([]string{"alice"}, Options{Book: book, Program: peer, Machine: func(string) Machine { return Bare{} }})
		go func() { _ = c.Start(t.Context(), []string{"alice"}) }()
		synctest.Wait()
		i, err := c.attach(t.Context(), &testcoordv1.Hello{Name: "alice"})
		if err != nil {
			t.Fatal(err)
		}
		c.group.Done() // no goroutine reads the stream
		c.ReportDeaths()
		close(peer.done)
		c.disconnected(i)
		synctest.Wait()
		c.Close()
		if got := book.Run().Problems; len(got) != 1 || got[0].Text != "alice died: exit status 2" {
			t.Errorf("got the problems %+v, want the death of alice", got)
		}
	})
}

// TestLargeEventsAreLimited checks that the stored events have a maximum total size. After the
// first event that does not fit, even small events are dropped, so that the stored events have no
// gaps.
func TestLargeEventsAreLimited(t *testing.T) {
	t.Parallel()
	c := New([]string{"alice"}, Options{Book: record.New(record.Run{})})
	p := c.peers["alice"]
	large := func() *eventv1.Event {
		return &eventv1.Event{What: &eventv1.Event_Shown{Shown: &eventv1.Shown{Text: strings.Repeat("x", defaultKeepBytes/4)}}}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, e := range []*eventv1.Event{large(), large(), large(), large(), {}} {
		c.storeEvent(p.instance, e)
	}
	if len(p.Events) != 3 || p.dropped != 2 || p.Missed != 2 {
		t.Errorf("%d events are stored and %d dropped, want 3 and 2", len(p.Events), p.dropped)
	}
}

func TestMissedEventsGiveAWarning(t *testing.T) {
	t.Parallel()
	book := record.New(record.Run{})
	c := New([]string{"alice", "bob"}, Options{Book: book})
	c.peers["bob"].Missed = 3
	c.Close()
	if warnings := book.Run().Warnings; len(warnings) != 1 || warnings[0].Kind != record.Incomplete || warnings[0].Peers[0] != "bob" {
		t.Errorf("got the warnings %v, want only that the events of bob are incomplete", warnings)
	}
}
