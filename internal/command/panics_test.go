package command

import (
	"strings"
	"testing"
)

func TestPanicsBeforeAndAfterTheStream(t *testing.T) {
	t.Parallel()
	var panics Panics
	panics.Report(Panic{Value: "early"})
	if err := panics.Err(); err != nil {
		t.Errorf("outside of a run: got %v, want no error", err)
	}
	sent := ""
	panics.Forward(func(p Panic) bool {
		sent = p.Value
		return p.Value != "late"
	})
	if err := panics.Err(); sent != "early" || err != nil {
		t.Errorf("after Forward: sent %q, with error %v; want the early panic, and no error", sent, err)
	}
	panics.Report(Panic{Value: "late"})
	if err := panics.Err(); err == nil || !strings.Contains(err.Error(), "\npanic: late\n") {
		t.Errorf("after the stream: got %v, want the late panic", err)
	}
}
