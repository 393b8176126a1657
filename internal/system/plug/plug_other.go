//go:build !linux

package plug

import "errors"

var errNotLinux = errors.New("a silent kill needs Linux")

// Out fails.
func Out([]Other) error { return errNotLinux }

// In fails.
func In([]Other) error { return errNotLinux }

// Established fails.
func Established() ([]Socket, error) { return nil, errors.New("a connection reset needs Linux") }
