package sim

import (
	"bytes"
	"io"
)

// Batch passes the lines of a simulation on to Out, but holds events back until another line follows.
// That saves time, because each write wakes another process. If the simulation hangs, its last
// events are lost.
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
