//go:build linux && amd64

package rebuilt

import (
	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/sim/native/seccomp"
)

// cloneFlags returns the flags for starting a simulated program's process. Unless that program is
// to be debugged, they hide it from a debugger of the simulator, which would otherwise load the
// symbols of each new process.
func (c *childProcess) cloneFlags() uintptr {
	if c.debugger == nil {
		return unix.CLONE_UNTRACED
	}
	return 0
}

// debugFilter returns rules that go before the program's seccomp filter. Under a debugger, they
// intercept exit_group, so that the real process stays alive. Delve cannot set a breakpoint at a
// line once a process with that line has exited.
func (c *childProcess) debugFilter() seccomp.Filter {
	if c.debugger == nil {
		return nil
	}
	return seccomp.OnCalls(seccomp.Trap, unix.SYS_EXIT_GROUP)
}
