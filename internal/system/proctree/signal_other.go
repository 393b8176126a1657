//go:build !linux

package proctree

import "errors"

// SignalNumber needs Linux, like Options.Stop.
func SignalNumber(string) (int, error) { return 0, errors.ErrUnsupported }
