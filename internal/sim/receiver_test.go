package sim

import (
	"bytes"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"peerlab.example/peerlab/internal/record"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

func TestReceiver(t *testing.T) {
	t.Parallel()
	book := record.New(record.Run{})
	receiver := NewReceiver(1, book)
	var out bytes.Buffer
	for _, c := range []record.Change{{Step: &record.Step{Line: 1, Status: record.Passed}}, {End: &record.End{Duration: time.Second}}} {
		WriteChange(&out, c)
	}
	if _, err := receiver.Write(out.Bytes()); err != nil {
		t.Fatal(err)
	}
	if run := book.Run(); len(run.Steps) != 1 || run.Duration != time.Second {
		t.Errorf("%+v", run)
	}
	if _, err := receiver.Result(&TaskResult{}); err == nil {
		t.Error("the guest did not end, and there is no error")
	}
	for _, wrong := range []string{"x\n", "{\n", `{"Change":{"Event":{"seq":"x"}}}` + "\n", "E", "E123456781234\x00\x00\x00\x01"} {
		if _, err := receiver.Write([]byte(wrong)); err == nil {
			t.Errorf("%q is accepted", wrong)
		}
	}
}

// TestEventsInABatch checks that events wait for the next other line or for Flush, and arrive unchanged.
func TestEventsInABatch(t *testing.T) {
	t.Parallel()
	var got []record.Change
	batch := &Batch{Out: &Receiver{add: func(c record.Change) { got = append(got, c) }}}
	sent := record.Event{At: -time.Hour, Life: 70000, Event: &eventv1.Event{Seq: '\n', Node: "two\nlines"}}
	for i, step := range []struct {
		do      func()
		arrived int
	}{
		{func() { WriteChange(batch, record.Change{Event: &sent}) }, 0},
		{func() { WriteChange(batch, record.Change{Note: "E"}) }, 2},
		{func() { WriteChange(batch, record.Change{Event: &sent}) }, 2},
		{batch.Flush, 3},
		{batch.Flush, 3},
	} {
		step.do()
		if len(got) != step.arrived {
			t.Fatalf("after step %d, %d changes have arrived, want %d", i, len(got), step.arrived)
		}
	}
	for _, c := range []record.Change{got[0], got[2]} {
		if e := c.Event; e.At != sent.At || e.Life != sent.Life || !proto.Equal(e.Event, sent.Event) {
			t.Errorf("got %v, want %v", e, sent)
		}
	}
}
