//go:build !linux

package snapshot

import "errors"

// Snapshot needs Linux.
type Snapshot struct{}

// Take fails.
func Take(string, ...string) (*Snapshot, error) { return nil, errors.ErrUnsupported }

// TakeFolder fails.
func TakeFolder(string, string) (*Snapshot, error) { return nil, errors.ErrUnsupported }

// Restore fails.
func (*Snapshot) Restore() error { return errors.ErrUnsupported }
