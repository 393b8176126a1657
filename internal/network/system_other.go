//go:build !linux

package network

import (
	"errors"
	"syscall"
)

// giveUpUnacked does nothing. The system decides when to close a connection.
func giveUpUnacked(_, _ string, _ syscall.RawConn) error { return nil }

// bindFreePort fails, because other systems would not let a listener share the port.
func bindFreePort(string) (port int, release func(), err error) { return 0, nil, errors.ErrUnsupported }

// strangers would list the TCP listeners of this process that bypass System. Only Linux can tell.
func strangers() []string { return nil }
