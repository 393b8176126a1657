//go:build unix

package proctree

import (
	"time"

	"golang.org/x/sys/unix"
)

// Drained waits until the program has read everything, or the pipe is closed.
func (f Stdin) Drained() {
	c, err := f.SyscallConn()
	if err != nil {
		return
	}
	for wait := 10 * time.Microsecond; ; wait = min(2*wait, time.Millisecond) {
		unread := 0
		if c.Control(func(fd uintptr) { unread, _ = unix.IoctlGetInt(int(fd), inputWaiting) }) != nil || unread == 0 {
			return
		}
		time.Sleep(wait)
	}
}
