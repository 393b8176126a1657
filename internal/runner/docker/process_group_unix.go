//go:build unix

package docker

import (
	"os/exec"
	"syscall"
)

// setOwnProcessGroup gives a command its own process group, which does not get the signals of the
// terminal.
func setOwnProcessGroup(cmd *exec.Cmd) { cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} }
