package event

import (
	"maps"
	"strings"

	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

// This file turns structured log lines of programs into events. For example, the line
// `event=elected term=3` becomes an event of the kind "elected" with the field term=3.

const (
	// KindField is the field in which a log line names its kind of event.
	KindField = "event"
	// lineApp is the application of the events that come from log lines.
	lineApp = "log"
)

// LineFields returns the fields of a log line in JSON or logfmt, or nil. Do not change the result.
func LineFields(l *eventv1.LogLine) map[string]string {
	if kept := l.GetFields(); len(kept) > 0 {
		return kept
	}
	return scanLine(l.GetText(), l.GetLevel() != "")
}

// OfLine returns the event that a log line names in its field "event", or nil if it names none. The
// result is always a Custom event, so it is never mistaken for a built-in event whose kind has the
// same name.
func OfLine(l *eventv1.LogLine) *eventv1.Event {
	if len(l.GetFields()) == 0 && !strings.Contains(l.GetText(), KindField) { // spares most lines the scan
		return nil
	}
	all := maps.Clone(LineFields(l))
	if all[KindField] == "" {
		for name, value := range LineFields(l) {
			if inner, nested := strings.CutPrefix(name, "fields."); nested { // as in Rust's tracing
				all[inner] = value
				delete(all, name)
			}
		}
	}
	custom := &eventv1.Custom{App: lineApp, Kind: all[KindField], Fields: all}
	if custom.GetKind() == "" {
		return nil
	}
	delete(all, KindField)
	if all["level"] == "" && l.GetLevel() != "" {
		all["level"] = l.GetLevel()
	}
	return &eventv1.Event{What: &eventv1.Event_Custom{Custom: custom}}
}

// FromLine reports whether an event is a result of OfLine. An application could also be named
// "log", but its events go through a peer's event log, which gives them a sequence number.
func FromLine(e *eventv1.Event) bool { return e.GetSeq() == 0 && e.GetCustom().GetApp() == lineApp }

// TimeFields are the usual names for the time of a line.
var TimeFields = []string{"time", "ts", "timestamp", "@timestamp"}
