package sim

import (
	"bytes"
	"errors"
	"fmt"

	"peerlab.example/peerlab/internal/record"
)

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
