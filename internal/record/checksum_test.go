package record

import (
	"strings"
	"testing"

	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

func TestChecksumCoversWhatHappened(t *testing.T) {
	t.Parallel()
	logged := func(text string) *eventv1.Event {
		return &eventv1.Event{What: &eventv1.Event_LogLine{LogLine: &eventv1.LogLine{Text: text}}}
	}
	sumAfter := func(change func(*Run)) string {
		r := &Run{
			Steps:      []Step{{Line: 1, Status: Failed, Duration: 10}},
			Operations: []Operation{{Result: new("secret")}},
			Events:     []Event{{At: 1, Event: logged("at /ci/a.go:1 +0x1f")}, {At: 2, Event: &eventv1.Event{Node: "alice"}}},
		}
		change(r)
		return r.Checksum(strings.NewReplacer("secret", "$KEY").Replace)
	}
	for name, c := range map[string]struct {
		same   bool
		change func(*Run)
	}{
		"line number":    {true, func(r *Run) { r.Steps[0].Line++ }},
		"verbose output": {true, func(r *Run) { r.Steps[0].Outputs = []Output{{Peer: "alice"}} }},
		"stack trace":    {true, func(r *Run) { r.Events[0].Event = logged("at /home/a.go:2 +0x2f") }},
		"masked secret":  {true, func(r *Run) { r.Operations[0].Result = new("$KEY") }},
		"shutdown":       {true, func(r *Run) { r.Events = append(r.Events, Event{At: 11, Event: logged("bye")}) }},
		"verdict":        {false, func(r *Run) { r.Steps[0].Status = Passed }},
		"result":         {false, func(r *Run) { r.Operations[0].Result = new("other") }},
		"log line":       {false, func(r *Run) { r.Events[0].Event = logged("other") }},
		"event's time":   {false, func(r *Run) { r.Events[1].At++ }},
		"event's peer":   {false, func(r *Run) { r.Events[1].Node = "bob" }},
		"crash":          {false, func(r *Run) { r.Problems = []Problem{{At: 11}} }},
	} {
		if got := sumAfter(c.change) == sumAfter(func(*Run) {}); got != c.same {
			t.Errorf("%s: same checksum: got %t, want %t", name, got, c.same)
		}
	}
}
