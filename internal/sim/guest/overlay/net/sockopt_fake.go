//go:build js || wasip1

// This file replaces sockopt_fake.go in Go's package net. It passes options of sockets to the host.

package net

import "syscall"

// withSocket calls set with the number of a socket, unless that is closed.
func withSocket(fd *netFD, set func(s int) error) (err error) {
	if closed := fd.pfd.RawControl(func(s uintptr) { err = set(int(s)) }); closed != nil {
		return closed
	}
	return wrapSyscallError("setsockopt", err)
}

func setOption(fd *netFD, level, name, value int) error {
	return withSocket(fd, func(s int) error { return syscall.SetsockoptInt(s, level, name, value) })
}

func setReadBuffer(fd *netFD, bytes int) error {
	return setOption(fd, syscall.SOL_SOCKET, syscall.SO_RCVBUF, bytes)
}

func setWriteBuffer(fd *netFD, bytes int) error {
	return setOption(fd, syscall.SOL_SOCKET, syscall.SO_SNDBUF, bytes)
}

func setKeepAlive(fd *netFD, on bool) error {
	return setOption(fd, syscall.SOL_SOCKET, syscall.SO_KEEPALIVE, boolint(on))
}

func setLinger(fd *netFD, seconds int) error {
	l := syscall.Linger{Onoff: int32(boolint(seconds >= 0)), Linger: int32(seconds)}
	return withSocket(fd, func(s int) error {
		return syscall.SetsockoptLinger(s, syscall.SOL_SOCKET, syscall.SO_LINGER, &l)
	})
}

func boolint(b bool) int {
	if b {
		return 1
	}
	return 0
}
