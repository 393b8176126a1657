package sim

import (
	"encoding/json"
	"time"

	"google.golang.org/protobuf/proto"

	"peerlab.example/peerlab/internal/record"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

// line is one line of JSON in the record that the coordinator of a simulation writes. Only one
// field is set. In this file, the guest is that coordinator, also in a fast run.
type line struct {
	Change *record.Change `json:",omitempty"`
	Event  *packedEvent   `json:",omitempty"`
	End    *ending        `json:",omitempty"` // the last line
}

// packedEvent is an event in protobuf's binary form. A run has many, and their JSON is slow.
type packedEvent struct {
	At    time.Duration
	Life  int
	Proto []byte
}

// lineOf returns the line for a change.
func lineOf(c record.Change) line {
	if e := c.Event; e != nil {
		if b, err := (proto.MarshalOptions{Deterministic: true}).Marshal(e.Event); err == nil {
			return line{Event: &packedEvent{e.At, e.Life, b}}
		}
	}
	return line{Change: &c}
}

// read is the reverse of lineOf.
func (l *line) read(text []byte) error {
	if err := json.Unmarshal(text, l); err != nil || l.Event == nil {
		return err
	}
	l.Change = &record.Change{Event: &record.Event{At: l.Event.At, Life: l.Event.Life, Event: &eventv1.Event{}}}
	return proto.Unmarshal(l.Event.Proto, l.Change.Event.Event)
}

// ending has the results of the function that Guest runs.
type ending struct {
	Err  string
	Logs map[string]string
}
