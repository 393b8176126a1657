package sim

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"peerlab.example/peerlab/internal/record"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

func TestOutputLog(t *testing.T) {
	t.Parallel()
	const s = time.Second
	line := func(text string) *eventv1.Event {
		return &eventv1.Event{Node: "db", What: &eventv1.Event_LogLine{LogLine: &eventv1.LogLine{Text: text}}}
	}
	freeze := func(active bool) *eventv1.Event {
		return &eventv1.Event{Node: "db", What: &eventv1.Event_Fault{Fault: &eventv1.Fault{Rule: "freeze db", Active: active}}}
	}
	run := &record.Run{
		Peers: []string{"db"}, Duration: 4 * s,
		Lives: []record.Life{
			{Peer: "db", To: 3 * s, End: "kill", Kill: "power cut"}, {Peer: "db", From: 3 * s, To: 4 * s, End: "died"},
		},
		Events: []record.Event{
			{Event: line("hello")}, {At: s, Event: freeze(true)}, {At: 2 * s, Event: freeze(false)},
			{At: 4 * s, Life: 1, Event: line("bad log")},
		},
	}
	const head = `0.0000s lab: start db
0.0000s db: hello
1.0000s lab: freeze db, until 2.000 s
2.0000s lab: end of freeze db
3.0000s lab: kill db (power cut)
3.0000s lab: start db
4.0000s db: bad log
`
	const died = "4.0000s lab: db died\n"
	if diff := cmp.Diff(head+died, outputLog(run, recordedOutput(run))); diff != "" {
		t.Errorf("on machines: %s", diff)
	}
	printed := printedOutput("0.0000s db: hello\n4.0000s db: bad log\npanic: no")
	if diff := cmp.Diff(head+"panic: no\n"+died, outputLog(run, printed)); diff != "" {
		t.Errorf("in one process: %s", diff)
	}
}
