//go:build wasip1

// This file replaces pipe_wasm.go in Go's package os, because machines have pipes.

package os

import "syscall"

// Pipe returns a connected pair of Files; reads from r return bytes written to w.
func Pipe() (r *File, w *File, err error) {
	var fds [2]int
	if err := syscall.Pipe(fds[:]); err != nil {
		return nil, nil, NewSyscallError("pipe", err)
	}
	return newFile(fds[0], "|0", kindPipe, false), newFile(fds[1], "|1", kindPipe, false), nil
}
