//go:build linux && amd64

package native

import (
	"strings"

	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/sim/machine"
)

// pidfd is a descriptor for a process. It implements Object, and is readable once that process has
// exited.
type pidfd struct{ pid int32 }

func (f pidfd) Events(p *Process) machine.Events {
	if target := p.Lookup(f.pid); target == nil || target.HasEnded() {
		return machine.Readable
	}
	return 0
}

func (pidfd) Read(*Process, []byte) (int, machine.Errno)  { return 0, machine.EINVAL }
func (pidfd) Write(*Process, []byte) (int, machine.Errno) { return 0, machine.EINVAL }

// PidfdOpen is the handler of pidfd_open.
func (p *Process) PidfdOpen(a Args) int64 {
	pid, flags := int32(a[0]), onlyFlags(a[1], unix.PIDFD_NONBLOCK)
	Require(pid > 0, unix.EINVAL)
	p.byPID(uint64(pid)).HasPidfd = true
	return p.OpenObject(pidfd{pid}, flags|unix.O_CLOEXEC)
}

// NeedDescriptor fails the call with EMFILE unless the process can open another file.
func (p *Process) NeedDescriptor() { p.needDescriptors(1) }

// PidfdTarget returns the ID of the process behind a pidfd, or fails the call with EBADF. IDs are
// never reused, except for process 1 of an image.
func (p *Process) PidfdTarget(fd uint64) (pid int32, nonblocking bool) {
	f := p.openFileOf(fd)
	target, ok := f.object.(pidfd)
	Require(ok, unix.EBADF)
	return target.pid, f.nonblock
}

// SignalTarget returns the process behind a pidfd, or behind an open directory /proc/PID.
func (p *Process) SignalTarget(fd uint64) *machine.Process {
	if p.hasType(fd, machine.TypeDir) {
		pid, ok := decimal(strings.TrimPrefix(p.file(fd).Path(), "/proc/"))
		Require(ok, unix.EBADF)
		return p.byPID(uint64(pid))
	}
	pid, _ := p.PidfdTarget(fd)
	return p.byPID(uint64(pid))
}
