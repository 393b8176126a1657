package fault

import (
	"testing"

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
