package sim

import (
	"io"
	"os"
	"syscall"
	"time"
)

// recordPipe returns the pipe through which a worker process sends the record of its simulation, as
// thousands of short messages. Waking the reader for each costs far more than the write, so the
// reader lets them gather in the pipe. A buffer in the worker would lose the end of the record in a
// crash.
func recordPipe() (r io.ReadCloser, w *os.File, err error) {
	// Avoid os.Pipe, which registers the ends with Go's poller. That would wake up at each write.
	var fds [2]int
	if err := syscall.Pipe2(fds[:], syscall.O_CLOEXEC); err != nil {
		return nil, nil, os.NewSyscallError("pipe2", err)
	}
	return &pacedReader{ReadCloser: os.NewFile(uintptr(fds[0]), "|0")}, os.NewFile(uintptr(fds[1]), "|1"), nil
}

// A read of fewer than fullRead bytes means that the pipe is empty, since every pipe can hold that
// many. The next read then waits for readPause.
const fullRead, readPause = 4096, 5 * time.Millisecond

// pacedReader pauses whenever it has caught up with the writer.
type pacedReader struct {
	io.ReadCloser
	next time.Time
}

func (r *pacedReader) Read(b []byte) (int, error) {
	time.Sleep(time.Until(r.next))
	n, err := r.ReadCloser.Read(b)
	if n < min(len(b), fullRead) {
		r.next = time.Now().Add(readPause)
	}
	return n, err
}
