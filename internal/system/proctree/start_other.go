//go:build !linux

package proctree

import (
	"errors"
	"os/exec"
)

func (t *Tree) start(cmd *exec.Cmd, opt Options) error {
	cmd, err := opt.enter(cmd)
	if err != nil {
		return err
	}
	return t.startGroup(cmd)
}

// link is a keeper, which only Linux has.
type link struct{}

func (*link) close() {}

// Keep fails, because only Linux has keepers.
func Keep() error { return errors.ErrUnsupported }
