package machine

import "slices"

// Both ends of a pipe are in one process. That process looks at its pipes whenever it begins to
// wait, so a pipe never has to wake it.

// PipeSize is how many bytes a pipe holds, as on Linux.
const PipeSize = 64 << 10

// Pipe opens a pipe, and returns its ends for reading and for writing.
func (p *Process) Pipe() (r, w int32) {
	n := p.Machine.Disk.newInode(pipe, 0o600)
	n.modified = p.Machine.WallClock()
	return p.openFile(&File{inode: n, Flags: Read}), p.openFile(&File{inode: n, Flags: Write})
}

// alone reports whether the other end of a pipe is closed.
func (p *Process) alone(f *File) bool {
	return !slices.ContainsFunc(p.files, func(other *File) bool { return other != nil && other != f && other.inode == f.inode })
}

// pipeReady reports whether an end of a pipe can be used without waiting.
func (p *Process) pipeReady(f *File) bool {
	if f.Flags&Read != 0 {
		return f.piped != "" || p.alone(f)
	}
	return len(f.piped) < PipeSize || p.alone(f)
}

func (p *Process) readPipe(f *File, b []byte) (int, Errno) {
	if !p.pipeReady(f) {
		return 0, EAGAIN
	}
	n := copy(b, f.piped)
	f.piped = f.piped[n:]
	return n, 0
}

func (p *Process) writePipe(f *File, b []byte) (int, Errno) {
	switch {
	case p.alone(f):
		return 0, EPIPE
	case !p.pipeReady(f):
		return 0, EAGAIN
	}
	b = b[:min(len(b), PipeSize-len(f.piped))]
	f.piped += string(b)
	return len(b), 0
}
