//go:build unix

package docker

import (
	"os/exec"
	"syscall"
)

// shelter gives a command its own process group, which does not get the signals of the terminal.
func shelter(cmd *exec.Cmd) { cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} }
