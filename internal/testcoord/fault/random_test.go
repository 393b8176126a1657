package fault

import (
	"testing"

	"peerlab.example/peerlab/internal/chaos"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

func TestIsWork(t *testing.T) {
	t.Parallel()
	command := func(line string, ok bool) *eventv1.Event {
		return &eventv1.Event{What: &eventv1.Event_Command{Command: &eventv1.Command{Line: line, Ok: ok}}}
	}
	put, judged := command("put a 1", true), &eventv1.Event{Node: "judged"}
	judging := Random{Judged: []func(*eventv1.Event) bool{func(e *eventv1.Event) bool { return e == judged }}}
	for e, want := range map[*eventv1.Event]bool{
		put: true, judged: false, command("put a 1", false): false, command("init", true): false, command("fault heal", true): false,
	} {
		if got := (Random{}).isWork(e); got != want {
			t.Errorf("%v: got %t, want %t", e, got, want)
		}
		if got := judging.isWork(e); got != (e == judged) {
			t.Errorf("%v, if the suite judges events: got %t", e, got)
		}
	}
}

// TestBlindResetIsNotFirst checks chaos on a runner that does not know which peers have connections.
func TestBlindResetIsNotFirst(t *testing.T) {
	t.Parallel()
	mayReset := func(reached bool, kinds ...chaos.Kind) bool {
		d, free := drawing{play: &play{}}, map[chaos.Kind][]string{chaos.Reset: {"alice"}}
		d.Kinds = kinds
		d.play.reached.Store(reached)
		d.spareUnconnected(free)
		return len(free[chaos.Reset]) > 0
	}
	if mayReset(false, chaos.Usual...) {
		t.Error("the first fault of plain chaos may be a reset")
	}
	if !mayReset(true, chaos.Usual...) {
		t.Error("a later fault cannot be a reset")
	}
	if !mayReset(false, chaos.Reset) {
		t.Error("chaos that has no other kind cannot reset")
	}
}
