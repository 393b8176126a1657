//go:build !linux

package proctree

import "errors"

// Sockets works only on Linux.
func (*Tree) Sockets() (uint64, error) { return 0, errors.ErrUnsupported }

// Memory works only on Linux.
func (*Tree) Memory() (uint64, error) { return 0, errors.ErrUnsupported }

// CheckUsage returns why Sockets and Memory do not work.
func CheckUsage() error { return errors.New("sockets and memory can be read only on Linux") }
