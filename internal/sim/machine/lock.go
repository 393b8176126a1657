package machine

import "math"

// This file implements flock, and the record locks of fcntl. A lock is stored in the open file
// through which it was taken, so it ends when the last process closes that file.

// The families of locks. A lock of flock never conflicts with a lock of fcntl.
const (
	OfFlock    = iota
	OfProcess  // F_SETLK
	OfOpenFile // F_OFD_SETLK
	families
)

// The types of locks, with the numbers of Linux.
const (
	ReadLock = iota
	WriteLock
	NoLock
)

// Lock is a lock on the bytes from Start to before End.
type Lock struct {
	Family, Type uint64
	Start, End   int64
}

// heldLock is a lock that an open file stores.
type heldLock struct {
	Lock
	pid int32 // its owner if the family is OfProcess, or else noPID
}

// noPID is the owner of a lock that belongs to an open file, and not to a process.
const noPID = -1

func (p *Process) asOwner(l Lock) heldLock {
	if l.Family == OfProcess {
		return heldLock{l, p.PID()}
	}
	return heldLock{l, noPID}
}

// WholeFile returns a lock on all bytes that a file can have.
func WholeFile(family, lockType uint64) Lock { return Lock{family, lockType, 0, math.MaxInt64} }

func (l Lock) overlaps(other Lock) bool { return l.Start < other.End && other.Start < l.End }

func (l Lock) conflicts(other Lock) bool {
	sameCall := (l.Family == OfFlock) == (other.Family == OfFlock) // both of flock, or both of fcntl
	exclusive := max(l.Type, other.Type) == WriteLock              // one is a WriteLock, and neither is NoLock
	return l.overlaps(other) && sameCall && exclusive
}

// Lock sets or removes a lock. It does not wait.
func (p *Process) Lock(f *File, want Lock) Errno {
	switch {
	case want.Family >= families || want.Type > NoLock:
		return EINVAL
	case want.Family == OfFlock:
		p.unlock(f, want) // as on Linux, the old lock ends even if the new one fails
	case want.Type == ReadLock && f.Flags&Read == 0, want.Type == WriteLock && f.Flags&Write == 0:
		return EBADF
	}
	if other, _ := p.ConflictingLock(f, want); other.Type != NoLock {
		return EAGAIN
	}
	p.unlock(f, want)
	if want.Type != NoLock {
		f.locks = append(f.locks, p.asOwner(want))
	}
	return 0
}

// UnlockRecords ends the locks of F_SETLK that a process has on a file. As on Linux, that happens when it
// closes any descriptor of the file.
func (p *Process) UnlockRecords(f *File) {
	if f.Flags&PathOnly == 0 {
		p.unlock(f, WholeFile(OfProcess, NoLock))
	}
}

// unlock removes the range of freed from the caller's locks of one family, and splits locks that
// overlap it. It makes new slices, because copies of the world share the old ones.
func (p *Process) unlock(f *File, freed Lock) {
	for _, open := range p.files {
		// A lock of F_SETLK belongs to the process, so it may be stored in any of its open files of
		// this inode. Other locks belong to f alone.
		if open == nil || open.inode != f.inode || open != f && freed.Family != OfProcess {
			continue
		}
		var kept []heldLock
		for _, l := range open.locks {
			if l.Family != freed.Family || l.pid != p.asOwner(freed).pid || !l.overlaps(freed) {
				kept = append(kept, l)
				continue
			}
			if l.Start < freed.Start {
				kept = append(kept, heldLock{Lock{l.Family, l.Type, l.Start, freed.Start}, l.pid})
			}
			if freed.End < l.End {
				kept = append(kept, heldLock{Lock{l.Family, l.Type, freed.End, l.End}, l.pid})
			}
		}
		open.locks = kept
	}
}

// FindLock returns a lock that prevents another one, or one of the type NoLock. pid is -1 unless that
// lock belongs to a process, and 0 if that is on another machine.
func (p *Process) FindLock(f *File, want Lock) (found Lock, pid int32, errno Errno) {
	if want.Type >= NoLock {
		return found, 0, EINVAL
	}
	found, owner := p.ConflictingLock(f, want)
	switch {
	case owner == nil:
		pid = noPID
	case owner.Machine == p.Machine:
		pid = owner.PID()
	}
	return found, pid, 0
}

// ConflictingLock returns a lock of another owner that conflicts with want, or one of the type
// NoLock. owner is nil unless that lock belongs to a process.
func (p *Process) ConflictingLock(f *File, want Lock) (found Lock, owner *Process) {
	for _, q := range p.Machine.processesNear(f.inode) {
		for _, other := range q.files {
			if other == nil || other.inode != f.inode {
				continue
			}
			for _, l := range other.locks {
				sameProcess := l.pid == p.PID() && q.Machine == p.Machine
				sameOpenFile := l.Family != OfProcess && other == f
				own := l.Family == want.Family && (sameProcess || sameOpenFile)
				if !own && l.conflicts(want) {
					return l.Lock, q.Lookup(l.pid)
				}
			}
		}
	}
	return Lock{Type: NoLock}, nil
}
