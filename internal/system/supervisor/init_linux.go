package supervisor

import (
	"errors"
	"os"
	"os/signal"
	"syscall"
)

// AsInit does the work of the first process of a container: it runs this program again, passes signals
// on to it, and reaps all orphans. It returns the exit code. In other processes, it does nothing and
// returns false. A supervisor cannot reap orphans itself, because it waits for its own children.
func AsInit() (code int, first bool, err error) {
	if os.Getpid() != 1 {
		return 0, false, nil
	}
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGTERM, syscall.SIGINT, syscall.SIGHUP, syscall.SIGQUIT)
	self, err := os.Executable()
	if err != nil {
		return 0, true, err
	}
	same := &syscall.ProcAttr{Env: os.Environ(), Files: []uintptr{0, 1, 2}}
	child, err := syscall.ForkExec(self, os.Args, same) //nolint:gosec // this program
	if err != nil {
		return 0, true, err
	}
	go func() { // until this process ends
		for s := range signals {
			_ = syscall.Kill(child, s.(syscall.Signal)) //nolint:forcetypeassert // fails if the child has just ended
		}
	}()
	for {
		var status syscall.WaitStatus
		switch pid, err := syscall.Wait4(-1, &status, 0, nil); {
		case err != nil && !errors.Is(err, syscall.EINTR):
			return 0, true, err
		case pid == child && status.Signaled():
			return 128 + int(status.Signal()), true, nil
		case pid == child:
			return status.ExitStatus(), true, nil
		}
	}
}

// ownsContainer reports whether AsInit has started this process.
func ownsContainer() bool {
	first, err := os.Readlink("/proc/1/exe")
	self, _ := os.Executable() // "" after an error
	return os.Getppid() == 1 && err == nil && first == self
}
