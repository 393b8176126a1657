package machine

// Read reads from an open file. If offset is nil, it begins where the latest read or write ended.
func (p *Process) Read(f *File, b []byte, offset *int64) (int, Errno) {
	if f.kind == folder {
		return 0, EISDIR
	}
	return f.transfer(Read, offset, func(at int64) (int, Errno) { return p.read(f, b, at) })
}

// Write is the counterpart of Read.
func (p *Process) Write(f *File, b []byte, offset *int64) (int, Errno) {
	return f.transfer(Write, offset, func(at int64) (int, Errno) { return p.write(f, b, at) })
}

func (f *File) transfer(access Flags, offset *int64, do func(at int64) (int, Errno)) (int, Errno) {
	at := f.at
	switch {
	case f.Flags&access == 0:
		return 0, EBADF
	case offset != nil && f.kind == pipe:
		return 0, ESPIPE
	case offset != nil && *offset < 0:
		return 0, EINVAL
	case offset != nil:
		return do(*offset)
	case access == Write && f.Flags&Append != 0:
		at = f.data.size
	}
	n, errno := do(at)
	if errno == 0 {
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
	return f.data.read(b, at), f.fails(Broken)
}

func (p *Process) write(f *File, b []byte, at int64) (int, Errno) {
	if s := p.stdioOf(f); s != nil {
		return s.write(b)
	}
	switch {
	case f.kind == terminal:
		if w := p.world; w.Wrote != nil {
			w.Wrote(w, p, b, f.stderr)
		}
		return len(b), 0
	case f.kind == pipe:
		return p.writePipe(f, b)
	case !f.stored():
		return len(b), 0
	case len(b) == 0:
		return 0, 0 // and the file does not grow to this offset
	case at > largest:
		return 0, EFBIG
	}
	errno := p.Resize(f, max(f.data.size, at+int64(len(b))))
	if errno != 0 {
		return 0, errno
	}
	f.data.write(b, at)
	if f.Flags&Synced != 0 {
		errno = p.Sync(f)
	}
	return len(b), errno
}
