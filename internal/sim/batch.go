package sim

import (
	"io"
	"sync"
)

// Batch buffers the output of a simulation, because each write to Out wakes another process. Most
// lines of that output are events, which begin with eventMark. Batch holds them back until a line
// of another kind follows, the buffer is full, or Flush is called. It is safe for concurrent use.
type Batch struct {
	Out io.Writer
	// All holds the other lines back, too. A crash then loses the end of the record.
	All bool

	mu       sync.Mutex
	buffered []byte // guarded by mu
}

// Write takes complete lines. It ignores errors of Out, because a reader that goes away also ends
// the simulation.
func (b *Batch) Write(lines []byte) (int, error) {
	const maxBuffered = 32 << 10
	b.mu.Lock()
	b.buffered = append(b.buffered, lines...)
	urgent := !b.All && len(lines) > 0 && lines[0] != eventMark
	due := urgent || len(b.buffered) >= maxBuffered
	b.mu.Unlock()
	if due {
		b.Flush()
	}
	return len(lines), nil
}

// Flush passes on the lines that wait.
func (b *Batch) Flush() {
	b.mu.Lock()
	defer b.mu.Unlock()
	if len(b.buffered) > 0 {
		_, _ = b.Out.Write(b.buffered)
		b.buffered = b.buffered[:0]
	}
}
