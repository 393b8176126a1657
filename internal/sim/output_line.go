package sim

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"time"

	"google.golang.org/protobuf/proto"

	"peerlab.example/peerlab/internal/record"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

// outputLine is one item in the output of a simulation. Only one field is set. WriteRun writes these
// lines, and a Receiver parses them.
//
// Most lines are JSON, followed by a line break. But a run has many events, for which JSON is too
// slow. So the line of an event is binary: eventMark, its time (At, 8 bytes), the number of
// restarts of its peer (Life, 4 bytes), a size (4 bytes), and that many bytes of protobuf.
type outputLine struct {
	Change *record.Change `json:",omitempty"`
	End    *runResult     `json:",omitempty"` // the last line
}

const (
	eventMark = 'E'

	// These are the offsets of the fields in the line of an event. Its protobuf begins at eventHeader.
	timeOffset  = 1
	lifeOffset  = timeOffset + 8
	sizeOffset  = lifeOffset + 4
	eventHeader = sizeOffset + 4
)

// runResult has the error of a run, and the logs of its peers.
type runResult struct {
	Err  string
	Logs map[string]string
}

// encodeEvent returns the line for an event.
func encodeEvent(e *record.Event) ([]byte, error) {
	const usual = 256 // bytes
	b, err := proto.MarshalOptions{Deterministic: true}.MarshalAppend(make([]byte, eventHeader, usual), e.Event)
	if err != nil {
		return nil, err
	}
	b[0] = eventMark
	binary.BigEndian.PutUint64(b[timeOffset:], uint64(e.At))               //nolint:gosec // cutLine converts it back
	binary.BigEndian.PutUint32(b[lifeOffset:], uint32(e.Life))             //nolint:gosec // a number of restarts
	binary.BigEndian.PutUint32(b[sizeOffset:], uint32(len(b)-eventHeader)) //nolint:gosec // protobuf allows 2 GiB
	return b, nil
}

var errCutOff = errors.New("truncated event")

// cutLine parses the first line of b, which is not empty.
func cutLine(b []byte) (l outputLine, rest []byte, err error) {
	if b[0] != eventMark {
		text, rest, _ := bytes.Cut(b, []byte("\n"))
		err := json.Unmarshal(text, &l)
		return l, rest, err
	}
	if len(b) < eventHeader {
		return l, nil, errCutOff
	}
	at := binary.BigEndian.Uint64(b[timeOffset:])
	life := binary.BigEndian.Uint32(b[lifeOffset:])
	size := binary.BigEndian.Uint32(b[sizeOffset:])
	b = b[eventHeader:]
	if uint64(len(b)) < uint64(size) {
		return l, nil, errCutOff
	}
	e := &record.Event{At: time.Duration(at), Life: int(life), Event: &eventv1.Event{}} //nolint:gosec // see encodeEvent
	return outputLine{Change: &record.Change{Event: e}}, b[size:], proto.Unmarshal(b[:size], e.Event)
}
