package sim

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"sync"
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

// Guest calls run, and writes its record and its results to out. run runs a suite, passes each
// change of the record to follow, and returns the logs of the peers.
func Guest(out io.Writer, run func(follow func(record.Change)) (map[string]string, error)) error {
	var writing sync.Mutex
	lines := json.NewEncoder(out)
	logs, err := run(func(c record.Change) {
		writing.Lock()
		defer writing.Unlock()
		_ = lines.Encode(lineOf(c)) // ignore errors: a host that stops reading also ends the guest
	})
	end := &ending{Logs: logs}
	if err != nil {
		end.Err = err.Error()
	}
	return lines.Encode(line{End: end})
}

// WriteChange adds a change to the lines of a guest, before the last one.
func WriteChange(out io.Writer, c record.Change) {
	_ = json.NewEncoder(out).Encode(lineOf(c)) // ignore errors, as Guest does
}

// Reader reads the lines of a guest, and writes the changes to the record of a run.
type Reader struct {
	seed  uint64
	write func(record.Change)
	end   *ending
}

// Send returns the task for a guest, and a Reader for its output.
func Send(spec *Spec, book *record.Book) (*Task, *Reader) {
	return &Task{Spec: spec, Peers: book.Run().Peers}, &Reader{seed: spec.Seed, write: Into(book)}
}

// Write parses complete lines.
func (r *Reader) Write(b []byte) (int, error) {
	for text := range bytes.Lines(b) {
		var l line
		if err := l.read(text); err != nil {
			return 0, fmt.Errorf("the simulation wrote an invalid line: %w", err)
		}
		if l.Change != nil {
			r.write(*l.Change)
		}
		r.end = l.End
	}
	return len(b), nil
}

// Into returns a function that adds the changes of a simulation to a book. The book keeps its own
// description of the run, except for the start time. The function adds the suite's folder to the
// names of included files, because a simulation does not know that folder.
func Into(book *record.Book) func(record.Change) {
	folder := filepath.Dir(book.Run().File)
	return func(c record.Change) {
		if c.Begin != nil {
			head := book.Run()
			head.Start = c.Begin.Start
			c.Begin = head
		}
		for _, s := range []**record.Step{&c.Step, &c.Block} {
			if *s != nil && (*s).File != "" && !filepath.IsAbs((*s).File) {
				local := **s
				local.File = filepath.Join(folder, local.File)
				*s = &local
			}
		}
		book.Write(c)
	}
}

// Result returns the logs of the peers after the end of a guest. The error is a BrokenError if the
// guest ended before its run was complete.
func (r *Reader) Result(end *Ended) (logs map[string]string, err error) {
	if end.Err != "" {
		return nil, errors.New(end.Err)
	}
	if end.Failed || r.end == nil {
		return nil, broken(r.seed, end.Failed, end.Stderr)
	}
	if r.end.Err != "" {
		err = errors.New(r.end.Err)
	}
	return r.end.Logs, err
}

// Batch passes the lines of a guest on to Out, but holds events back until another line follows.
// That saves time, because each write wakes another process. If the guest hangs, its last events
// are lost.
type Batch struct {
	Out  io.Writer
	held []byte
}

// Write takes complete lines.
func (b *Batch) Write(lines []byte) (int, error) {
	const most = 32 << 10
	b.held = append(b.held, lines...)
	if len(b.held) < most && bytes.HasPrefix(lines, []byte(`{"Event":`)) {
		return len(lines), nil
	}
	_, err := b.Out.Write(b.held)
	b.held = b.held[:0]
	return len(lines), err
}
