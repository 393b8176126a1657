package app

import (
	"fmt"

	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

// Emit logs an event of the application, for suites and reports. Names and values of its fields
// alternate, and are formatted with fmt.Sprint. A last name without a value gets an empty one.
func Emit(p Peer, kind string, fields ...any) {
	e := &eventv1.Custom{Kind: kind, Fields: map[string]string{}}
	for i := 0; i < len(fields); i += 2 {
		value := ""
		if i+1 < len(fields) {
			value = fmt.Sprint(fields[i+1])
		}
		e.Fields[fmt.Sprint(fields[i])] = value
	}
	p.Emit(&eventv1.Event{What: &eventv1.Event_Custom{Custom: e}})
}

// MessageLogger is implemented by an App that logs the events "sent", "message" and "dropped"
// itself. For all other Apps, the peer logs messages and packets while it takes part in a test run.
type MessageLogger interface {
	// LogsMessages only marks the type. It is never called.
	LogsMessages()
}
