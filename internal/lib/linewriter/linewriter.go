// Package linewriter splits a stream of output into lines.
package linewriter

import (
	"bytes"
	"strings"
	"sync"
)

// Writer calls a function for each line. It is safe for concurrent use.
type Writer struct {
	limit int
	show  func(line string)

	mu   sync.Mutex
	rest []byte // guarded by mu; the incomplete line
}

// New returns a Writer that passes each line to show, without its line end.
// An incomplete line is passed on once it has limit bytes.
func New(limit int, show func(line string)) *Writer { return &Writer{limit: limit, show: show} }

// Write never fails.
func (w *Writer) Write(p []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for part := range bytes.Lines(p) {
		w.rest = append(w.rest, part...)
		if bytes.HasSuffix(part, []byte("\n")) || len(w.rest) >= w.limit {
			w.end()
		}
	}
	return len(p), nil
}

// Flush shows the last line even if it has no line end.
func (w *Writer) Flush() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(w.rest) > 0 {
		w.end()
	}
}

func (w *Writer) end() {
	line := strings.TrimSuffix(strings.TrimSuffix(string(w.rest), "\n"), "\r")
	w.rest = w.rest[:0]
	w.show(line)
}
