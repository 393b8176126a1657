//go:build unix

package proctree

import (
	"os"

	"golang.org/x/sys/unix"
)

// unread returns the number of bytes in a pipe, or 0 if it is closed.
func unread(pipe *os.File) (n int) {
	if c, err := pipe.SyscallConn(); err == nil {
		_ = c.Control(func(fd uintptr) { n, _ = unix.IoctlGetInt(int(fd), inputWaiting) })
	}
	return n
}
