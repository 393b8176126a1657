//go:build !unix

package process

import (
	"errors"
	"os/exec"

	"peerlab.example/peerlab/internal/testcoord/crew"
)

func ownGroup(*exec.Cmd) {}

// signalGroup can only kill the process, because not every system has a gentler way.
func signalGroup(cmd *exec.Cmd, s crew.Signal) error {
	if s != crew.Terminate && s != crew.Kill {
		return errors.ErrUnsupported
	}
	return cmd.Process.Kill()
}
