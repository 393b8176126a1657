//go:build linux && amd64

package rebuilt

import (
	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/sim/native/seccomp"
)

// cloneFlags hides a process from a debugger of the host, which would load the symbols of each one.
func (c *childProcess) cloneFlags() uintptr {
	if c.debugger == nil {
		return unix.CLONE_UNTRACED
	}
	return 0
}

// debugFilter goes before guestFilter. It keeps a guest from exiting by itself; see Debugger.
func (c *childProcess) debugFilter() seccomp.Filter {
	if c.debugger == nil {
		return nil
	}
	return seccomp.OnCalls(seccomp.Trap, unix.SYS_EXIT_GROUP)
}
