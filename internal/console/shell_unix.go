//go:build linux || darwin || freebsd || netbsd || openbsd

package console

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"sync"
	"syscall"
	"time"
)

// This file makes sure that the programs of a shell command do not outlive this process, even if it
// crashes. A "guard" does that: a small sh process that waits for this process to end, and then
// kills the command's process group.

// runGroup runs a command in its own process group, and kills the group if ctx ends first. Programs
// that the command leaves in the background are killed when this process ends, even if it crashes.
func runGroup(ctx context.Context, cmd *exec.Cmd) error {
	// The first guard leads the new group, so it exists before the command starts.
	guard, err := startGuard("0")
	if err != nil {
		return err
	}
	group := guard.Process.Pid
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pgid: group}
	cmd.Cancel = func() error { return syscall.Kill(-group, syscall.SIGKILL) }
	err = cmd.Run()
	_ = guard.Process.Kill()
	_ = guard.Wait()
	// If the command has left programs in the background, the group still exists. Start a second
	// guard outside the group, so that we can see when the group is empty.
	if ctx.Err() == nil && syscall.Kill(-group, 0) == nil {
		if rest, err := startGuard(fmt.Sprintf("-%d", group)); err == nil {
			go stopGuardAfterGroup(group, rest)
		}
	}
	return err
}

// stopGuardAfterGroup ends a guard when its group has ended.
func stopGuardAfterGroup(group int, guard *exec.Cmd) {
	for syscall.Kill(-group, 0) == nil {
		time.Sleep(100 * time.Millisecond)
		// As the first process of a container, we inherit orphans, and must reap them.
		_, _ = syscall.Wait4(-group, nil, syscall.WNOHANG, nil)
	}
	_ = guard.Process.Kill()
	_ = guard.Wait()
}

// lifeline is a pipe whose write end only this process holds. Nothing is written to the pipe, so a
// read from it returns only when this process ends.
var lifeline = sync.OnceValues(func() (ends [2]*os.File, err error) {
	ends[0], ends[1], err = os.Pipe()
	return ends, err
})

// startGuard starts a guard in a new process group. When this process ends, the guard runs "kill -9
// whom". whom is 0 for the guard's own group, or -N for the group N.
func startGuard(whom string) (*exec.Cmd, error) {
	ends, err := lifeline()
	if err != nil {
		return nil, err
	}
	guard := exec.Command("sh", "-c", "read _; kill -9 "+whom) //nolint:gosec // a number
	guard.Stdin = ends[0]
	guard.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	return guard, guard.Start()
}
