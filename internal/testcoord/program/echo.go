package program

import (
	"bytes"
	"fmt"
	"io"
	"strings"
	"sync"

	"peerlab.example/peerlab/internal/lib/phrase"
)

// maxEchoed is the size at which a line without an end is shown.
const maxEchoed = 1 << 20

// echo shows whole lines of a node, with its name before them.
type echo struct {
	name string
	out  io.Writer
	mu   *sync.Mutex // the same for all nodes; guards out and line
	line []byte      // the incomplete last line
}

func (e *echo) Write(b []byte) (int, error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for part := range bytes.Lines(b) {
		e.line = append(e.line, part...)
		if bytes.HasSuffix(part, []byte("\n")) || len(e.line) >= maxEchoed {
			e.show()
		}
	}
	return len(b), nil
}

// flush shows the last line, if it has no end.
func (e *echo) flush() {
	e.mu.Lock()
	defer e.mu.Unlock()
	if len(e.line) > 0 {
		e.show()
	}
}

func (e *echo) show() {
	text := phrase.Clean(strings.TrimRight(string(e.line), "\r\n"))
	_, _ = fmt.Fprintf(e.out, "%s | %s\n", e.name, text) // the node goes on without a reader
	e.line = e.line[:0]
}
