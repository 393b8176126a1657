//go:build !unix

package proctree

import (
	"errors"
	"os"
	"os/exec"
)

func ownGroup(*exec.Cmd) {}

// signalGroup kills the process also for Terminate, because not every system has a gentler way.
func signalGroup(p *os.Process, s Signal) error {
	if s == Freeze || s == Thaw {
		return errors.ErrUnsupported
	}
	return p.Kill()
}
