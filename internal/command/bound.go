package command

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"sync"
)

// MaxOutput is the maximum size in bytes of the text that a command prints while it runs, and also
// of its result. It protects the memory and the network of a peer. A list of 1,000 members has
// about 100 KB.
const MaxOutput = 8 << 20

// CutNotice returns the line that replaces all output beyond a limit in bytes.
func CutNotice(limit int) string {
	return fmt.Sprintf("\n… the rest of the output is not shown: it is more than %d MiB\n", limit>>20)
}

// Bounded is a writer with a limit. It replaces all output beyond the limit with a notice.
type Bounded struct {
	out   io.Writer
	limit int

	mu   sync.Mutex
	left int // guarded by mu; -1 to drop everything from now on
}

// NewBounded returns a writer that passes up to limit bytes to out.
func NewBounded(out io.Writer, limit int) *Bounded {
	return &Bounded{out: cmp.Or(out, io.Discard), limit: limit, left: limit}
}

// Write also succeeds when it drops bytes, so that the command continues.
func (b *Bounded) Write(p []byte) (int, error) {
	if take := b.take(p); len(take) > 0 {
		// Do not hold the lock here, because a blocked reader must not block close.
		if _, err := b.out.Write(take); err != nil {
			return 0, err
		}
	}
	return len(p), nil
}

// take returns the part of p that still fits the limit. The first time that p does not fit, it
// appends the notice.
func (b *Bounded) take(p []byte) []byte {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.left < 0 {
		return nil
	}
	if n := b.left; len(p) > n {
		b.left = -1
		return append(bytes.Clone(p[:n]), CutNotice(b.limit)...)
	}
	b.left -= len(p)
	return p
}

// close drops all later input.
func (b *Bounded) close() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.left = -1
}
