package machine

// Locks cover whole files. Only open files store them, so they end when a file is closed or its
// process ends.

// lockFunctions has the host functions of overlay/syscall/machine_flock.go.
var lockFunctions = map[string]function{
	"lock":      {"iii", onFile((*Process).lock)},
	"find_lock": {"iiii", onFile((*Process).findLock)},
}

// The families of locks. A lock of flock never conflicts with a lock of fcntl.
const (
	ofFlock    = iota
	ofProcess  // F_SETLK
	ofOpenFile // F_OFD_SETLK
	families
)

// The types of locks, with the numbers of Linux.
const (
	readLock = iota
	writeLock
	noLock
)

// lock is what an open file holds in one family.
type lock struct{ held, exclusive bool }

// lock sets or removes a lock. It does not wait.
func (p *Process) lock(f *file, arg []uint64) uint64 {
	family, lockType := arg[1], arg[2]
	want := lock{held: lockType != noLock, exclusive: lockType == writeLock}
	right := uint64(rightRead)
	if want.exclusive {
		right = rightWrite
	}
	switch {
	case family >= families || lockType > noLock:
		return eINVAL
	case family == ofFlock:
		f.locks[ofFlock] = lock{} // as on Linux, the old lock ends even if the new one fails
	case want.held && f.rights&right == 0:
		return eBADF
	}
	if _, other := p.inTheWay(f, family, want); other.held {
		return eAGAIN
	}
	if family == ofProcess {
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
			f.locks[ofProcess] = lock{}
		}
	}
}

// findLock writes the type and the process of a lock that is in the way.
func (p *Process) findLock(f *file, arg []uint64) uint64 {
	family, lockType, out := arg[1], arg[2], arg[3]
	if lockType >= noLock {
		return eINVAL
	}
	pid, other := p.inTheWay(f, family, lock{held: true, exclusive: lockType == writeLock})
	switch {
	case other.exclusive:
		return p.put(out, writeLock, uint64(pid))
	case other.held:
		return p.put(out, readLock, uint64(pid))
	}
	return p.put(out, noLock)
}

// inTheWay returns a lock that prevents another one, or the zero value. pid is -1 unless that lock
// belongs to a process.
func (p *Process) inTheWay(f *file, family uint64, want lock) (pid int32, found lock) {
	for _, q := range p.world.Processes() {
		for _, other := range q.files {
			if other == nil || other.inode != f.inode {
				continue
			}
			for i, l := range other.locks {
				own := uint64(i) == family && (other == f || i == ofProcess && q == p)
				switch {
				case own, !l.held, !want.held, !l.exclusive && !want.exclusive, (i == ofFlock) != (family == ofFlock):
				case i == ofProcess:
					return q.pid(), l
				default:
					return -1, l
				}
			}
		}
	}
	return -1, lock{}
}
