package invariant_test

import (
	"fmt"
	"slices"
	"testing"

	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/record"
)

// tracedMess returns a run in which alice's messages are reordered, doubled and lost.
func tracedMess(via string) *run {
	r := newRun(100, "alice", "bob")
	for n := 1; n <= 3; n++ {
		r.sent(1, "alice", n, "bob")
	}
	for i, n := range []int{2, 1, 2} {
		r.got(float64(2+i), "bob", "alice", n)
	}
	for _, e := range r.Events {
		event.MessageOf(e.Event).Via = via
	}
	return r
}

// TestTracedMessages checks that each way of sending is evaluated only by what it promises.
func TestTracedMessages(t *testing.T) {
	t.Parallel()
	all := []string{"per-sender-order", "no-duplicates", "no-silent-loss"}
	for via, broken := range map[string][]string{"send": all, "broadcast": {"no-duplicates"}, "packet": nil, "node": nil} {
		for _, name := range all {
			r, want := tracedMess(via), slices.Contains(broken, name)
			got := parse(t, "invariant "+name).Check(&r.Run).Result
			if got != map[bool]record.Result{true: record.CheckViolated, false: record.Inconclusive}[want] {
				t.Errorf("%s via %s: got %s, want a violation: %v", name, via, got, want)
			}
		}
	}
}

func TestGapsInTheTraceAreNoLoss(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(r *run){
		"events were left out":          func(r *run) { r.LeftOut = map[string]uint64{record.MessageEvents: 1} },
		"the receiver does not trace":   func(r *run) { r.Events = r.Events[:3] },
		"the application logs messages": func(r *run) { r.got(9, "bob", "alice", 9) },
	} {
		r := tracedMess("send")
		change(r)
		if found := r.check(t, "no-silent-loss"); len(found) > 0 {
			t.Errorf("%s: got %q, want no violation", name, found[0].Message)
		}
	}
}

// TestEqualPacketsArePaired checks which of several equal packets an arrival belongs to.
func TestEqualPacketsArePaired(t *testing.T) {
	t.Parallel()
	r := newRun(100, "alice", "bob")
	for n := 1; n <= 4; n++ {
		r.sent(float64(n), "alice", n, "bob")
	}
	r.dropped(3, "alice", 3, "bob") // and number 1 is lost without a trace
	for _, seconds := range []float64{3.5, 4.5} {
		r.got(seconds, "bob", "alice", 0)
		r.Events[len(r.Events)-1].GetMessage().Id = "alice-id"
	}
	for _, e := range r.Events {
		event.MessageOf(e.Event).Via = event.ViaPacket
	}
	var got []string
	for _, e := range r.Aligned() {
		if m := e.GetMessage(); m != nil {
			got = append(got, m.GetId())
		}
	}
	if want := "[alice-id/2 alice-id/4]"; fmt.Sprint(got) != want {
		t.Errorf("got %v, want %s", got, want)
	}
}
