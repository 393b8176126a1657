//go:build !linux

package sim

import (
	"io"
	"os"
)

func recordPipe() (r io.ReadCloser, w *os.File, err error) { return os.Pipe() }
