package crew

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

// LeftOutLines is the key of log lines in record.Run.LeftOut.
const LeftOutLines = "log lines"

// These limits of a line are in bytes.
const (
	maxLineBytes   = 1000    // of its text, and of each value
	maxScanBytes   = 1 << 20 // in which fields are found
	maxFieldsBytes = 8 << 10 // of all names and values
)

var colors = regexp.MustCompile("\x1b\\[[0-9;]*m")

// LogLines turns the output of a process into events. It is not safe for concurrent use.
type LogLines struct {
	// Own is set if the process is peerlab's own program. It logs each of its events as a line too,
	// and these lines are left out.
	Own bool

	partial []byte // the incomplete last line, cut to maxScanBytes
	length  int    // the uncut length of that line
	panics  panicScanner
	// lossy is set once a line has lost fields, and warned once TruncationWarning has said so.
	lossy, warned bool
}

// Clone returns a copy.
func (l *LogLines) Clone() LogLines {
	c := *l
	c.partial = bytes.Clone(l.partial)
	return c
}

// Add returns the events of the lines that end in b.
func (l *LogLines) Add(b []byte) (events []*eventv1.Event) {
	for line := range bytes.Lines(b) {
		line, whole := bytes.CutSuffix(line, []byte("\n"))
		room := maxScanBytes - len(l.partial)
		l.partial = append(l.partial, line[:min(len(line), room)]...)
		l.length += len(line)
		if whole {
			events = append(events, l.endLine()...)
		}
	}
	return events
}

// End returns the remaining events of a process that has exited.
func (l *LogLines) End() []*eventv1.Event {
	events := l.endLine()
	return append(events, l.panics.end()...)
}

// endLine completes the current line, and returns its events. See also IsHandlerPanic.
func (l *LogLines) endLine() []*eventv1.Event {
	partial, length := l.partial, l.length
	l.partial, l.length = nil, 0
	return append(l.lineEvents(partial, length), l.panics.scan(partial)...)
}

// lineEvents returns a log_line event, followed by a custom event if the line names one in its field
// "event". partial is the start of a line of that length.
func (l *LogLines) lineEvents(partial []byte, length int) []*eventv1.Event {
	head := partial[:min(length, maxLineBytes)]
	text := strings.TrimRight(string(head), " \t\r") + cutMark(length-maxLineBytes)
	level, text := event.LevelOf(colors.ReplaceAllString(text, ""))
	if text == "" || l.Own && repeatsEvent(level, text) {
		return nil
	}
	line := &eventv1.LogLine{Level: level, Text: printable(text)}
	// The text is truncated, so parse the fields from the whole line now, and store them
	// separately.
	if length > maxLineBytes {
		whole := printable(colors.ReplaceAllString(string(partial), "")) + cutMark(length-maxScanBytes)
		all := event.LineFields(&eventv1.LogLine{Level: level, Text: whole})
		line.Level, line.Fields = cmp.Or(level, event.LevelIn(all)), fieldsThatFit(all)
		droppedFields := len(line.Fields) < len(all)
		unscannedFields := length > maxScanBytes && strings.ContainsAny(text, "={")
		l.lossy = l.lossy || droppedFields || unscannedFields
	}
	events := []*eventv1.Event{{What: &eventv1.Event_LogLine{LogLine: line}}}
	if named := event.OfLine(line); named != nil && (length <= maxLineBytes || len(line.Fields) > 0) {
		events = append(events, named)
	}
	return events
}

// TruncationWarning returns a warning the first time that a line was too long to keep all its
// fields. Otherwise, it returns nil.
func (l *LogLines) TruncationWarning(peer string) *record.Warning {
	if !l.lossy || l.warned {
		return nil
	}
	l.warned = true
	return new(record.Incomplete.At([]string{peer},
		"a log line of %s was truncated: peerlab reads %d MiB of a line, and keeps %d KiB of its fields",
		peer, maxScanBytes>>20, maxFieldsBytes>>10).About("long lines"))
}

// cutMark returns the note to append to a text from which n bytes were cut, or "" if n <= 0.
func cutMark(n int) string {
	if n <= 0 {
		return ""
	}
	return fmt.Sprintf("… (%d more bytes)", n)
}

func printable(text string) string { return phrase.Clean(strings.ReplaceAll(text, "\t", "    ")) }

// fieldsThatFit returns the fields of a long line, as far as there is room. The kind comes first, and nested and
// long fields come last. The result shares no memory with the line.
func fieldsThatFit(all map[string]string) map[string]string {
	depth := func(name string) int {
		if name == event.KindField {
			return -1
		}
		return strings.Count(name, ".")
	}
	names := slices.SortedFunc(maps.Keys(all), func(a, b string) int {
		return cmp.Or(depth(a)-depth(b), len(all[a])-len(all[b]), strings.Compare(a, b))
	})
	kept, room := map[string]string{}, maxFieldsBytes
	for _, name := range names {
		value := all[name]
		value = strings.ToValidUTF8(value[:min(len(value), maxLineBytes)], "") + cutMark(len(value)-maxLineBytes)
		if size := len(name) + len(value); size <= room {
			kept[strings.Clone(name)], room = strings.Clone(value), room-size
		}
	}
	return kept
}

// repeatsEvent reports whether a line of peerlab's own program comes from the peer itself. An application
// may write the same words, but its lines name another component, too.
func repeatsEvent(level, text string) bool {
	return level == "info" && strings.Contains(text, " component=peer ") && strings.Count(text, " component=") == 1
}
