//go:build linux && amd64

package rebuilt

import (
	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/sim/native/seccomp"
)

// cloneFlags returns the flags for starting the process. Unless it is to be debugged, they hide it
// from a debugger of the host, which would load the symbols of each process.
func (c *childProcess) cloneFlags() uintptr {
	if c.debugger == nil {
		return unix.CLONE_UNTRACED
	}
	return 0
}

// debugFilter returns the part of the seccomp filter that precedes guestFilter. Under a debugger,
// it keeps the real process from exiting; see Debugger.
func (c *childProcess) debugFilter() seccomp.Filter {
	if c.debugger == nil {
		return nil
	}
	return seccomp.OnCalls(seccomp.Trap, unix.SYS_EXIT_GROUP)
}
