//go:build unix

package proctree

import (
	"errors"
	"os"
	"os/exec"
	"syscall"
)

var signals = map[Signal]syscall.Signal{
	Terminate: syscall.SIGTERM, Kill: syscall.SIGKILL, Freeze: syscall.SIGSTOP, Thaw: syscall.SIGCONT,
}

// ownGroup makes a command start in a new process group, which Ctrl-C does not reach.
func ownGroup(cmd *exec.Cmd) {
	if cmd.SysProcAttr == nil {
		cmd.SysProcAttr = &syscall.SysProcAttr{}
	}
	cmd.SysProcAttr.Setpgid = true
}

func signalGroup(leader *os.Process, s Signal) error {
	err := syscall.Kill(-leader.Pid, signals[s])
	if errors.Is(err, syscall.ESRCH) {
		return os.ErrProcessDone
	}
	return err
}
