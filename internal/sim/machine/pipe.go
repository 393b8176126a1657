package machine

import "slices"

// Both ends of a pipe are in one process. That process looks at its pipes whenever it begins to
// wait, so a pipe never has to wake it.

// pipeSize is how many bytes a pipe holds, as on Linux.
const pipeSize = 64 << 10

// openPipe writes the numbers of the ends for reading and for writing.
func (p *Process) openPipe(arg []uint64) uint64 {
	out := arg[0]
	n := p.Machine.Disk.newInode(pipe, 0o600)
	n.modified = p.Machine.wallClock()
	r := p.openFile(&file{inode: n, rights: rightRead})
	w := p.openFile(&file{inode: n, rights: rightWrite})
	return p.put(out, uint64(r), uint64(w))
}

// alone reports whether the other end of a pipe is closed.
func (p *Process) alone(f *file) bool {
	return !slices.ContainsFunc(p.files, func(other *file) bool { return other != nil && other != f && other.inode == f.inode })
}

// pipeReady reports whether an end of a pipe can be used without waiting.
func (p *Process) pipeReady(f *file) bool {
	if f.rights == rightRead {
		return f.piped != "" || p.alone(f)
	}
	return len(f.piped) < pipeSize || p.alone(f)
}

func (p *Process) readPipe(f *file, b []byte) (int, uint64) {
	if !p.pipeReady(f) {
		return 0, eAGAIN
	}
	n := copy(b, f.piped)
	f.piped = f.piped[n:]
	return n, 0
}

func (p *Process) writePipe(f *file, b []byte) (int, uint64) {
	switch {
	case p.alone(f):
		return 0, ePIPE
	case !p.pipeReady(f):
		return 0, eAGAIN
	}
	b = b[:min(len(b), pipeSize-len(f.piped))]
	f.piped += string(b)
	return len(b), 0
}
