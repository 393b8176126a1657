package sim

import (
	"encoding/json"
	"time"

	"google.golang.org/protobuf/proto"

	"peerlab.example/peerlab/internal/record"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

// line is one line of JSON in the output of a simulation. Only one field is set.
// WriteRun writes these lines, and a Receiver parses them.
type line struct {
	Change *record.Change `json:",omitempty"`
	Event  *packedEvent   `json:",omitempty"`
	End    *result        `json:",omitempty"` // the last line
}

// packedEvent is an event in protobuf's binary form. A run has many, and their JSON is slow.
type packedEvent struct {
	At    time.Duration
	Life  int
	Proto []byte
}

// result has the error of a run, and the logs of its peers.
type result struct {
	Err  string
	Logs map[string]string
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

// parseLine parses a line. It unpacks an Event into Change.
func parseLine(text []byte) (line, error) {
	var l line
	if err := json.Unmarshal(text, &l); err != nil || l.Event == nil {
		return l, err
	}
	event := &eventv1.Event{}
	l.Change = &record.Change{Event: &record.Event{At: l.Event.At, Life: l.Event.Life, Event: event}}
	return l, proto.Unmarshal(l.Event.Proto, event)
}
