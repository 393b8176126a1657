//go:build unix

package process

import (
	"os/exec"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/testcoord/crew"
)

var signals = map[crew.Signal]syscall.Signal{
	crew.Terminate: syscall.SIGTERM, crew.Kill: syscall.SIGKILL, crew.Freeze: syscall.SIGSTOP, crew.Thaw: syscall.SIGCONT,
}

// signalGroup sends a signal to a command and all processes that it has started.
func signalGroup(cmd *exec.Cmd, s crew.Signal) error {
	return syscall.Kill(-cmd.Process.Pid, signals[s])
}

// Drained waits until the program has read everything.
func (f stdin) Drained() {
	c, err := f.SyscallConn()
	if err != nil {
		return
	}
	for wait := 10 * time.Microsecond; ; wait = min(2*wait, time.Millisecond) {
		unread := 0
		if c.Control(func(fd uintptr) { unread, _ = unix.IoctlGetInt(int(fd), inputWaiting) }) != nil || unread == 0 {
			return
		}
		time.Sleep(wait)
	}
}
