//go:build !linux

package snapshot

import (
	"errors"
	"os"
)

// Snapshot needs Linux.
type Snapshot struct{}

// Take fails.
func Take(string, ...string) (*Snapshot, error) { return nil, errors.ErrUnsupported }

// TakeDir fails.
func TakeDir(string, string) (*Snapshot, error) { return nil, errors.ErrUnsupported }

// RemoveAll is [os.RemoveAll].
func RemoveAll(path string) error { return os.RemoveAll(path) }

// Restore fails.
func (*Snapshot) Restore() error { return errors.ErrUnsupported }
