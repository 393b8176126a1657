//go:build !linux

package proctree

import "errors"

// Sockets works only on Linux.
func (*Tree) Sockets() (uint64, error) { return 0, errors.ErrUnsupported }

// Memory works only on Linux.
func (*Tree) Memory() (uint64, error) { return 0, errors.ErrUnsupported }

// CheckUsage returns why Sockets and Memory do not work.
func CheckUsage() error { return errors.New("socket and memory usage is available only on Linux") }
