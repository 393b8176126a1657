package crew

import (
	"bytes"
	"fmt"
	"strings"

	"peerlab.example/peerlab/internal/lib/phrase"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

// LeftOutLines is the key of log lines in record.Run.LeftOut.
const LeftOutLines = "log lines"

// lineMost is the number of bytes to keep of a line.
const lineMost = 1000

// LogLines turns the output of a process into events. It can be copied, and is not safe for
// concurrent use.
type LogLines struct {
	// Own is set for peerlab's own program. Its lines that only repeat events are left out.
	Own bool

	begun string // a line without its end
	cut   int    // the number of bytes that begun lacks
}

// Add returns the events of the lines that end in b.
func (l *LogLines) Add(b []byte) (events []*eventv1.Event) {
	for line := range bytes.Lines(b) {
		line, whole := bytes.CutSuffix(line, []byte("\n"))
		n := min(len(line), lineMost-len(l.begun))
		l.begun, l.cut = l.begun+string(line[:n]), l.cut+len(line)-n
		if whole {
			events = append(events, l.End()...)
		}
	}
	return events
}

// End returns the event of a line that has begun, if there is one.
func (l *LogLines) End() []*eventv1.Event {
	text := strings.TrimRight(l.begun, " \t\r")
	if l.cut > 0 {
		text += fmt.Sprintf("… (%d more bytes)", l.cut)
	}
	l.begun, l.cut = "", 0
	level, text := levelOf(colors.ReplaceAllString(text, ""))
	if text == "" || l.Own && repeatsEvent(level, text) {
		return nil
	}
	text = phrase.Clean(strings.ReplaceAll(strings.ToValidUTF8(text, "\ufffd"), "\t", "    "))
	return []*eventv1.Event{{What: &eventv1.Event_LogLine{LogLine: &eventv1.LogLine{Level: level, Text: text}}}}
}

// repeatsEvent reports whether a line of peerlab's own program comes from the peer itself. An application
// may write the same words, but its lines name another component, too.
func repeatsEvent(level, text string) bool {
	return level == "info" && strings.Contains(text, " component=peer ") && strings.Count(text, " component=") == 1
}
