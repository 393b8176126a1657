package machine

import "cmp"

// Read reads from an open file. If offset is nil, it begins where the latest read or write ended.
func (p *Process) Read(f *File, b []byte, offset *int64) (int, Errno) {
	if f.kind == directory {
		return 0, EISDIR
	}
	return f.transfer(Read, len(b), offset, func(at int64) (int, Errno) { return p.read(f, b, at) })
}

// Write is the counterpart of Read. A full disk may cut it short. See also TakePendingSync.
func (p *Process) Write(f *File, b []byte, offset *int64) (int, Errno) {
	return f.transfer(Write, len(b), offset, func(at int64) (int, Errno) { return p.write(f, b, at) })
}

// DirectAlignment is the alignment that the flag Direct requires of offsets, lengths and addresses.
const DirectAlignment = sectorSize

// transfer has what Read and Write share. It checks the call, chooses the position, calls do with
// it, and advances the file's offset unless the call has an offset of its own. access is the flag
// Read or Write.
func (f *File) transfer(access Flags, length int, offset *int64, do func(at int64) (int, Errno)) (int, Errno) {
	at := f.at
	switch {
	case f.Flags&access == 0:
		return 0, EBADF
	case offset != nil && f.kind == pipe:
		return 0, ESPIPE
	case offset != nil && *offset < 0:
		return 0, EINVAL
	case access == Write && f.Flags&Append != 0: // as on Linux, even with an offset
		at = f.data.size
	case offset != nil:
		at = *offset
	}
	misaligned := (at|int64(length))%DirectAlignment != 0
	readsAtEnd := access != Write && at >= f.data.size // finds the end of the file, even if it is misaligned
	if f.Flags&Direct != 0 && misaligned && length > 0 && !readsAtEnd {
		return 0, EINVAL
	}
	n, errno := do(at)
	if errno == 0 && offset == nil {
		f.at = at + int64(n)
	}
	return n, errno
}

func (p *Process) read(f *File, b []byte, at int64) (int, Errno) {
	if s := p.stdioOf(f); s != nil {
		return s.read(b)
	}
	switch f.kind {
	case pipe:
		return p.readPipe(f, b)
	case devZero:
		clear(b)
		return len(b), 0
	case devRandom:
		p.Random(b)
		return len(b), 0
	}
	if f.generated { // in /proc or /sys
		return p.readGenerated(f, b, at)
	}
	p.noteUsed(f.inode) // exec reads a file without opening it
	if f.RealPath() != "" {
		return f.real.read(b, at)
	}
	n := f.data.read(b, at)
	if n > 0 {
		p.Notify(f, Accessed)
	}
	return n, f.faultErrno(Broken) // only a broken disk fails reads
}

func (p *Process) write(f *File, b []byte, at int64) (int, Errno) {
	if s := p.stdioOf(f); s != nil {
		return s.write(b)
	}
	switch {
	case f.kind == terminal:
		if w := p.world; w.Wrote != nil {
			w.Wrote(w, p.outputOwner(f), b, f.stderr)
		}
		return len(b), 0
	case f.kind == pipe:
		return p.writePipe(f, b)
	case !f.stored(): // a device such as /dev/null
		return len(b), 0
	case len(b) == 0:
		return 0, 0 // and the file does not grow to this offset
	case at >= MaxFileSize:
		return 0, EFBIG
	}
	return p.writeFile(f, b[:min(int64(len(b)), MaxFileSize-at)], at)
}

func (p *Process) writeFile(f *File, b []byte, at int64) (int, Errno) {
	errno := cmp.Or(p.touch(f.inode), p.checkDiskMemory(f.disk))
	if errno != 0 {
		return 0, errno
	}
	length := p.writable(f.inode, at, int64(len(b)))           // how many bytes fit on the disk
	if length == 0 || f.isBytecode && length < int64(len(b)) { // Python ignores a short write
		return 0, ENOSPC
	}
	f.write(b[:length], at)
	if f.isBytecode {
		f.writeBack(allBlocks)
	}
	p.Notify(f, Modified)
	if f.Flags&Synced != 0 {
		f.pendingFrom, f.pendingTo = at, at+length
	}
	return int(length), 0
}

// TakePendingSync completes the simulation of O_SYNC and O_DSYNC. It returns the range that Write
// has just written to a file with the flag Synced, or else zeros. Before that write returns to the
// program, the caller must wait as long as a sync takes, and then pass the range to
// SyncWritten. So a power loss can tear the write. As on Linux, the rest of the file stays dirty.
func (f *File) TakePendingSync() (from, to int64) {
	from, to, f.pendingFrom, f.pendingTo = f.pendingFrom, f.pendingTo, 0, 0
	return from, to
}
