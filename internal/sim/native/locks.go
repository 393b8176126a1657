//go:build linux && amd64

package native

import (
	"math"
	"slices"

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
	return p.lock(fd, machine.WholeFile(machine.OfFlock, lockType), operation&unix.LOCK_NB == 0)
}

// lock takes or releases a lock. With waits, the call is retried while another lock is in the way.
func (p *Process) lock(fd uint64, want machine.Lock, waits bool) int64 {
	errno := p.Lock(p.file(fd), want)
	if errno != machine.EAGAIN || !waits {
		return Status(errno)
	}
	if want.Family == machine.OfProcess && !p.Call.Interrupted { // Linux finds no deadlocks among other locks
		w := &lockWait{p.handle(fd), want}
		Require(!p.wouldDeadlock(w), unix.EDEADLK)
		p.Call.lockWait, p.lockWaits = w, append(p.lockWaits, w)
	}
	return p.Retry()
}

// lockWait is a blocked call of F_SETLKW. It never changes, so copies of a process share it.
type lockWait struct {
	handle int32
	want   machine.Lock
}

// endLockWait forgets the lock for which the previous attempt of the current call has waited.
func (p *Process) endLockWait() {
	if i := slices.Index(p.lockWaits, p.Call.lockWait); i >= 0 {
		p.lockWaits = slices.Delete(p.lockWaits, i, i+1)
	}
}

// wouldDeadlock reports whether the owner of a lock waits for p, directly or through other
// processes. Like Linux, it follows only one wait of each process.
func (p *Process) wouldDeadlock(w *lockWait) bool {
	owner := p.blocker(w)
	const elsewhere = 10 // owners on other machines; Linux follows no more in all
	for range p.Machine.ProcessCount() + elsewhere {
		if owner == nil || owner == p || len(owner.lockWaits) == 0 {
			break
		}
		owner = owner.blocker(owner.lockWaits[0])
	}
	return owner == p
}

// blocker returns the process whose lock is in the way of a wait of p, or nil.
func (p *Process) blocker(w *lockWait) *Process {
	f := p.File(w.handle)
	if f == nil { // another thread has closed it
		return nil
	}
	if _, owner := p.ConflictingLock(f, w.want); owner != nil {
		return processDirOf(owner).running
	}
	return nil
}

// recordLock is fcntl with F_GETLK, F_SETLK or F_SETLKW. family says whether the process or the
// open file owns the lock. at points to a struct flock, whose length is 0 for the rest of the file,
// and negative for the bytes before its start.
func (p *Process) recordLock(fd, family uint64, command int32, at uint64) int64 {
	f := p.file(fd)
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
		return p.lock(fd, want, command == unix.F_SETLKW)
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
