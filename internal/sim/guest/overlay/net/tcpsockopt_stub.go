//go:build js || wasip1

// This file replaces tcpsockopt_stub.go in Go's package net. It passes options of TCP to the host.

package net

import (
	"syscall"
	"time"
)

func setNoDelay(fd *netFD, on bool) error {
	return setOption(fd, syscall.IPPROTO_TCP, syscall.TCP_NODELAY, boolint(on))
}

func setKeepAliveIdle(fd *netFD, d time.Duration) error {
	return setKeepAliveOption(fd, syscall.TCP_KEEPIDLE, d, defaultTCPKeepAliveIdle, time.Second)
}

func setKeepAliveInterval(fd *netFD, d time.Duration) error {
	return setKeepAliveOption(fd, syscall.TCP_KEEPINTVL, d, defaultTCPKeepAliveInterval, time.Second)
}

func setKeepAliveCount(fd *netFD, n int) error {
	return setKeepAliveOption(fd, syscall.TCP_KEEPCNT, n, defaultTCPKeepAliveCount, 1)
}

// setKeepAliveOption rounds a value up to units. 0 means the usual value, and a negative one
// changes nothing.
func setKeepAliveOption[T int | time.Duration](fd *netFD, name int, value, usual, unit T) error {
	if value < 0 {
		return nil
	}
	if value == 0 {
		value = usual
	}
	return setOption(fd, syscall.IPPROTO_TCP, name, int((value+unit-1)/unit))
}
