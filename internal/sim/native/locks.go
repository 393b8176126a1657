//go:build linux && amd64

package native

import (
	"math"

	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/sim/machine"
)

// This file implements the file locks of flock and fcntl for simulated programs. It converts their
// arguments into a machine.Lock, and the simulated kernel does the rest.

var flockTypes = map[uint32]uint64{unix.LOCK_SH: machine.ReadLock, unix.LOCK_EX: machine.WriteLock, unix.LOCK_UN: machine.NoLock}

func (p *Process) flock(a Args) int64 {
	fd, operation := a[0], uint32(a[1])
	lockType, ok := flockTypes[operation&^unix.LOCK_NB]
	Require(ok, unix.EINVAL)
	return p.lock(p.file(fd), machine.WholeFile(machine.OfFlock, lockType), operation&unix.LOCK_NB == 0)
}

// lock takes or releases a lock. With waits, the call is retried while another lock is in the way.
func (p *Process) lock(f *machine.File, want machine.Lock, waits bool) int64 {
	errno := p.Lock(f, want)
	if errno == machine.EAGAIN && waits {
		return p.Retry()
	}
	return Status(errno)
}

// recordLock is fcntl with F_GETLK, F_SETLK or F_SETLKW. family says whether the process or the
// open file owns the lock. at points to a struct flock, whose length is 0 for the rest of the file,
// and negative for the bytes before its start.
func (p *Process) recordLock(f *machine.File, family uint64, command int32, at uint64) int64 {
	l := Load[unix.Flock_t](p, at)
	want := machine.WholeFile(family, uint64(l.Type))
	// Seek in a copy, to resolve Whence.
	start, errno := new(*f).SetOffset(l.Start, uint64(l.Whence))
	FailOn(errno)
	l.Len = min(l.Len, math.MaxInt64-start)
	want.Start = min(start, start+l.Len)
	Require(want.Start >= 0, unix.EINVAL)
	if l.Len != 0 {
		want.End = max(start, start+l.Len)
	}
	if command != unix.F_GETLK {
		return p.lock(f, want, command == unix.F_SETLKW)
	}
	found, pid, errno := p.FindLock(f, want)
	FailOn(errno)
	if found.Type == machine.NoLock {
		return Store(p, at, int16(found.Type))
	}
	l = unix.Flock_t{Type: int16(found.Type), Start: found.Start, Pid: pid}
	if found.End < math.MaxInt64 {
		l.Len = found.End - found.Start
	}
	return Store(p, at, l)
}
