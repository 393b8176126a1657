//go:build wasip1

// This file is added to golang.org/x/sys/unix, which is empty for wasip1.

package unix

import "syscall"

type (
	Errno  = syscall.Errno
	Signal = syscall.Signal
)
