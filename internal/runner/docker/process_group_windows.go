package docker

import (
	"os/exec"
	"syscall"
)

// setOwnProcessGroup gives a command its own process group, which does not get Ctrl-C.
func setOwnProcessGroup(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{CreationFlags: syscall.CREATE_NEW_PROCESS_GROUP}
}
