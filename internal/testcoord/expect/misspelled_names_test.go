package expect

import (
	"strings"
	"testing"

	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/record"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

func TestKindsThatAServerNeverLogged(t *testing.T) {
	t.Parallel()
	delivered := []record.Event{{Event: event.OfLine(&eventv1.LogLine{Text: "event=deliver"})}}
	for _, tt := range []struct {
		kind   string
		events []record.Event
		help   string
	}{
		{"error", nil, "log_line text~error"},
		{"delivr", delivered, `did you mean "deliver"?`},
		{"deliver", delivered, ""},
		{"violation", delivered, ""},
	} {
		if d := programEventKindsOf(tt.events).checkProgramKind(tt.kind, true); d.Likely != (tt.help != "") || !strings.Contains(d.Help, tt.help) {
			t.Errorf("%s: got %+v, want the help %q", tt.kind, d, tt.help)
		}
	}
}
