//go:build !linux

package disk

import "errors"

type disk struct{}

func create() (*disk, error) { return nil, errors.ErrUnsupported }

func (*disk) path() string     { return "" }
func (*disk) set(string) error { return errors.ErrUnsupported }
func (*disk) close() error     { return nil }

func (*disk) mount(string) error { return errors.ErrUnsupported }

// Sweep does nothing, because this system has no such disks.
func Sweep(string) {}
