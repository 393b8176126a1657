package machine

import (
	"cmp"
	"math/bits"
	"slices"
)

// The bytes that a pipe holds at first, and at most, as on Linux.
const (
	defaultPipeSize = 64 << 10
	PipeSizeMost    = 1 << 20
)

// pipeAtom is PIPE_BUF. A write of no more bytes is never split, so the lines of several writers do not mix.
const pipeAtom = 4096

// pipeState is the part of an inode that only a pipe uses.
type pipeState struct {
	piped            []byte // what it holds; copies of a world share it, so never overwrite its bytes
	size             int    // 0 unless a program has set it
	readers, writers int    // the descriptors of its ends in all processes
	pairings         int    // how often an end was opened while the other one was open
	edges            Edges  // counters for edge-triggered epoll
}

// Pipe opens a pipe, and returns its ends for reading and for writing.
func (p *Process) Pipe() (r, w int32) {
	n := p.Machine.Disk.newInode(pipe, 0o600)
	n.fileTimes = createdAt(p.Machine.WallClock())
	return p.openFile(&File{inode: n, Flags: Read}), p.openFile(&File{inode: n, Flags: Write})
}

// MakeFIFO creates a pipe with a name.
func (p *Process) MakeFIFO(path Path, mode uint64) Errno {
	_, errno := p.create(p.lookUp(path, false), pipe, mode)
	return errno
}

// countEnd notes that a process has got or lost an end of a pipe.
func (f *File) countEnd(by int) {
	if f.kind != pipe {
		return
	}
	if f.Flags&Read != 0 {
		f.readers += by
	}
	if f.Flags&Write != 0 {
		f.writers += by
	}
	if by > 0 && f.readers > 0 && f.writers > 0 {
		f.pairings++
	} else if f.readers+f.writers == 0 {
		f.piped, f.size = nil, 0
	}
}

// pipeEvents returns all events of an end of a pipe.
func (f *File) pipeEvents() (has Events) {
	// A named pipe reports no hangup or error until its other end has been open at least once. A
	// blocking open waits for that, too, as the event Paired.
	paired := f.pairings > f.earlierPairings
	if f.Flags&Read != 0 {
		has = Readable.when(len(f.piped) > 0) | Hangup.when(f.writers == 0 && paired)
	}
	if f.Flags&Write != 0 {
		has |= Writable.when(len(f.piped) <= f.PipeSize()-pipeAtom) | Failed.when(f.readers == 0 && paired)
	}
	return has | Paired.when(paired)
}

// PipeSize returns how many bytes a pipe can hold.
func (f *File) PipeSize() int { return cmp.Or(f.size, defaultPipeSize) }

// SetPipeSize rounds a size up to a power of 2, and sets it. The caller must check that it is at
// most PipeSizeMost.
func (p *Process) SetPipeSize(f *File, size uint32) Errno {
	rounded := 1 << bits.Len32(max(size, pipeAtom)-1)
	if rounded < len(f.piped) {
		return EBUSY
	}
	f.size = rounded
	p.WakeHolders(f)
	return 0
}

// PeekPipe is like Read, but leaves the data in the pipe.
func (f *File) PeekPipe(b []byte) (int, Errno) {
	if len(f.piped) == 0 && f.writers > 0 && len(b) > 0 {
		return 0, EAGAIN
	}
	return copy(b, f.piped), 0
}

func (p *Process) readPipe(f *File, b []byte) (int, Errno) {
	n, errno := f.PeekPipe(b)
	if n > 0 {
		f.piped = f.piped[n:]
		p.WakeHolders(f)
	}
	return n, errno
}

func (p *Process) writePipe(f *File, b []byte) (int, Errno) {
	n := min(len(b), f.PipeSize()-len(f.piped))
	if f.readers == 0 {
		return 0, EPIPE
	}
	if n < len(b) {
		f.edges.Refusals++
		if n == 0 || len(b) <= pipeAtom {
			return 0, EAGAIN
		}
	}
	f.piped = append(f.piped, b[:n]...)
	if n > 0 && f.links > 0 { // only a named pipe updates its times
		now := p.Machine.WallClock()
		f.modified, f.changed = now, now
	}
	f.edges.Arrivals++
	p.WakeHolders(f)
	return n, 0
}

// WakeHolders makes the other processes that have a file open look at it again. p itself does that
// whenever it begins to wait.
func (p *Process) WakeHolders(f *File) { p.Machine.wakeHolders(f, p) }

func (m *Machine) wakeHolders(f *File, except *Process) {
	same := func(other *File) bool { return other != nil && other.inode == f.inode }
	for _, q := range m.processesNear(f.inode) {
		if q != except && slices.ContainsFunc(q.files, same) {
			q.scheduleResume()
		}
	}
}

func (m *Machine) wakeAll() {
	for _, p := range m.processes {
		p.scheduleResume()
	}
}
