package machine

import "slices"

// PipeSize is how many bytes a pipe holds, as on Linux.
const PipeSize = 64 << 10

// pipeAtom is PIPE_BUF. A write of no more bytes is never split, so the lines of several writers do not mix.
const pipeAtom = 4096

// pipeState is the part of an inode that only a pipe uses.
type pipeState struct {
	piped            string // what it holds
	readers, writers int    // the numbers that its ends have in all processes
}

// Pipe opens a pipe, and returns its ends for reading and for writing.
func (p *Process) Pipe() (r, w int32) {
	n := p.Machine.Disk.newInode(pipe, 0o600)
	n.modified = p.Machine.WallClock()
	return p.openFile(&File{inode: n, Flags: Read}), p.openFile(&File{inode: n, Flags: Write})
}

// countEnd notes that a process has got or lost an end of a pipe.
func (f *File) countEnd(by int) {
	switch {
	case f.kind != pipe:
	case f.Flags&Read != 0:
		f.readers += by
	default:
		f.writers += by
	}
}

// pipeEvents is Poll for an end of a pipe.
func (f *File) pipeEvents() Events {
	if f.Flags&Read != 0 {
		return Readable.when(f.piped != "") | Hangup.when(f.writers == 0)
	}
	return Writable.when(len(f.piped) <= PipeSize-pipeAtom) | Failed.when(f.readers == 0)
}

func (p *Process) readPipe(f *File, b []byte) (int, Errno) {
	if f.pipeEvents() == 0 {
		return 0, EAGAIN
	}
	n := copy(b, f.piped)
	f.piped = f.piped[n:]
	p.WakeHolders(f)
	return n, 0
}

func (p *Process) writePipe(f *File, b []byte) (int, Errno) {
	n := min(len(b), PipeSize-len(f.piped))
	switch {
	case f.readers == 0:
		return 0, EPIPE
	case n < len(b) && (n == 0 || len(b) <= pipeAtom):
		return 0, EAGAIN
	}
	f.piped += string(b[:n])
	p.WakeHolders(f)
	return n, 0
}

// WakeHolders makes the other processes that have a file open look at it again. p itself does that
// whenever it begins to wait.
func (p *Process) WakeHolders(f *File) {
	same := func(other *File) bool { return other != nil && other.inode == f.inode }
	for _, q := range p.Machine.processes {
		if q != p && slices.ContainsFunc(q.files, same) {
			q.poke()
		}
	}
}
