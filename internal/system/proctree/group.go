package proctree

import (
	"errors"
	"os/exec"
	"runtime"
)

// startGroup starts a program whose descendants are tracked only by their process group, without a
// keeper (the helper process that adopts orphans).
func (t *Tree) startGroup(cmd *exec.Cmd) error {
	cmd.WaitDelay = outputDelay
	ownGroup(cmd)
	t.send = func(s Signal) error { return signalGroup(cmd.Process, s) }
	started := make(chan error)
	go t.watchGroup(cmd, started) // runs until the process ends
	return <-started
}

// watchGroup starts the process and waits until it ends. It does both on the same thread, because
// Linux kills the process when the thread that started it ends (see PR_SET_PDEATHSIG in prctl(2)).
func (t *Tree) watchGroup(cmd *exec.Cmd, started chan<- error) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	err := cmd.Start()
	started <- err
	if err != nil {
		return
	}
	if err := cmd.Wait(); err != nil && !errors.Is(err, exec.ErrWaitDelay) {
		t.status = err.Error()
	}
	_ = signalGroup(cmd.Process, Kill) // fails if no child is left
	close(t.done)
	close(t.gone)
}
