//go:build !linux

package network

import "syscall"

// giveUpUnacked does nothing. The system decides when to close a connection.
func giveUpUnacked(_, _ string, _ syscall.RawConn) error { return nil }

// strangers would list the TCP listeners of this process that bypass System. Only Linux can tell.
func strangers() []string { return nil }
