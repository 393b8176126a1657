package machine

// Locks cover whole files. Only open files store them, so they end when a file is closed or its
// process ends.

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

// lock is what an open file holds in one family.
type lock struct{ held, exclusive bool }

// Lock sets or removes a lock. It does not wait.
func (p *Process) Lock(f *File, family, lockType uint64) Errno {
	want := lock{held: lockType != NoLock, exclusive: lockType == WriteLock}
	right := Read
	if want.exclusive {
		right = Write
	}
	switch {
	case family >= families || lockType > NoLock:
		return EINVAL
	case family == OfFlock:
		f.locks[OfFlock] = lock{} // as on Linux, the old lock ends even if the new one fails
	case want.held && f.Flags&right == 0:
		return EBADF
	}
	if _, other := p.inTheWay(f, family, want); other.held {
		return EAGAIN
	}
	if family == OfProcess {
		p.unlock(f.inode)
	}
	f.locks[family] = want
	return 0
}

// unlock ends the lock that belongs to the process. Linux also does that when the process closes
// the file under any of its numbers.
func (p *Process) unlock(n *inode) {
	for _, f := range p.files {
		if f != nil && f.inode == n {
			f.locks[OfProcess] = lock{}
		}
	}
}

// FindLock returns the type and the process of a lock that is in the way.
func (p *Process) FindLock(f *File, family, lockType uint64) (found uint64, pid int32, errno Errno) {
	if lockType >= NoLock {
		return 0, 0, EINVAL
	}
	pid, other := p.inTheWay(f, family, lock{held: true, exclusive: lockType == WriteLock})
	switch {
	case other.exclusive:
		return WriteLock, pid, 0
	case other.held:
		return ReadLock, pid, 0
	}
	return NoLock, 0, 0
}

// inTheWay returns a lock that prevents another one, or the zero value. pid is -1 unless that lock
// belongs to a process.
func (p *Process) inTheWay(f *File, family uint64, want lock) (pid int32, found lock) {
	for _, q := range p.world.Processes() {
		for _, other := range q.files {
			if other == nil || other.inode != f.inode {
				continue
			}
			for i, l := range other.locks {
				own := uint64(i) == family && (other == f || i == OfProcess && q == p)
				switch {
				case own, !l.held, !want.held, !l.exclusive && !want.exclusive, (i == OfFlock) != (family == OfFlock):
				case i == OfProcess:
					return q.PID(), l
				default:
					return -1, l
				}
			}
		}
	}
	return -1, lock{}
}
