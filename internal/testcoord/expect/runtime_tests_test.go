package expect

import (
	"testing"

	"peerlab.example/peerlab/internal/record"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

func TestNoteAboutLogWithoutLevels(t *testing.T) {
	t.Parallel()
	test := Event{Kind: "log_line", Tests: []Test{{"level", Comparison{Op: "=", Want: "error"}}}}.runtimeTests()[0]
	for level, want := range map[string]bool{"": true, "info": false} {
		line := &eventv1.Event{What: &eventv1.Event_LogLine{LogLine: &eventv1.LogLine{Level: level, Text: "# failed"}}}
		if got := test.wrongLine([]record.Event{{Event: line}}); (got != "") != want {
			t.Errorf("the level %q: got the note %q, want one: %t", level, got, want)
		}
	}
}
