package cmdline

import (
	"cmp"
	"errors"
	"io"
	"sync"
	"syscall"
)

// Output is a standard output that is not a terminal. It remembers the first error, such as a full
// disk, because most code that prints ignores errors.
type Output struct {
	to io.Writer

	mu           sync.Mutex
	err          error  // guarded by mu
	onReaderExit func() // guarded by mu; called when a write fails with EPIPE
}

// NewOutput returns an Output that writes to w.
func NewOutput(w io.Writer) *Output { return &Output{to: w, onReaderExit: func() {}} }

// Write implements io.Writer.
func (o *Output) Write(p []byte) (int, error) {
	n, err := o.to.Write(p)
	if err == nil {
		return n, nil
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	if errors.Is(err, syscall.EPIPE) {
		o.onReaderExit()
	} else {
		o.err = cmp.Or(o.err, err)
	}
	return n, err
}

// Err returns the first write error. A broken pipe does not count.
func (o *Output) Err() error {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.err
}
