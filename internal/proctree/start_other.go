//go:build !linux

package proctree

import (
	"errors"
	"os/exec"
)

func (t *Tree) start(cmd *exec.Cmd, _ Options) error { return t.startGroup(cmd) }

// Keep fails, because only Linux has keepers.
func Keep() error { return errors.ErrUnsupported }
