//go:build linux && amd64

package native

import (
	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/sim/machine"
)

// userCalls has the calls about credentials. A machine has one user and one group. That user is not root,
// which servers such as PostgreSQL refuse to be.
var userCalls = Table{
	unix.SYS_GETUID:    Supported(Always(machine.Owner)),
	unix.SYS_GETEUID:   Supported(Always(machine.Owner)),
	unix.SYS_GETGID:    Supported(Always(machine.Owner)),
	unix.SYS_GETEGID:   Supported(Always(machine.Owner)),
	unix.SYS_GETRESUID: Supported((*Process).getIDs),
	unix.SYS_GETRESGID: Supported((*Process).getIDs),
	unix.SYS_GETGROUPS: Supported(Always(0)),

	unix.SYS_SETUID:    Supported(setIDs(1)),
	unix.SYS_SETGID:    Supported(setIDs(1)),
	unix.SYS_SETREUID:  Supported(setIDs(2)),
	unix.SYS_SETREGID:  Supported(setIDs(2)),
	unix.SYS_SETRESUID: Supported(setIDs(3)),
	unix.SYS_SETRESGID: Supported(setIDs(3)),
	unix.SYS_SETGROUPS: Supported(Always(Status(unix.EPERM))),
}

// getIDs writes the real, the effective and the saved ID.
func (p *Process) getIDs(a Args) int64 {
	for _, at := range a[:3] {
		Store(p, at, uint32(machine.Owner))
	}
	return 0
}

// setIDs returns the handler of a call whose first count arguments are user or group IDs. It
// accepts only the machine's one user, and -1.
func setIDs(count int) Handler {
	const unchanged = -1
	return func(_ *Process, a Args) int64 {
		for _, id := range a[:count] {
			Require(int32(id) == machine.Owner || int32(id) == unchanged, unix.EPERM)
		}
		return 0
	}
}
