//go:build wasip1

// This file replaces sys_bsd.go in Go's package os, so that each machine has a host name of its own.

package os

func hostname() (name string, err error) {
	b, err := ReadFile("/etc/hostname")
	return string(b), err
}
