package sim

import (
	"io"
	"os"
	"syscall"
	"time"
)

// recordPipe returns a pipe for a worker that writes thousands of short messages. Waking the reader for
// each costs far more than the write, so the reader lets them gather in the pipe. A buffer in the worker
// would lose the end of the record in a crash.
func recordPipe() (r io.ReadCloser, w *os.File, err error) {
	var fds [2]int // os.Pipe adds them to Go's poller, which wakes up at each write
	if err := syscall.Pipe2(fds[:], syscall.O_CLOEXEC); err != nil {
		return nil, nil, os.NewSyscallError("pipe2", err)
	}
	return &pacedReader{ReadCloser: os.NewFile(uintptr(fds[0]), "|0")}, os.NewFile(uintptr(fds[1]), "|1"), nil
}

// After a read of less than fullRead bytes, which every pipe can hold, the next one waits for readPause.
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
