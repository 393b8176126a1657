package machine

import "encoding/binary"

// This file reads and writes open files.

func (p *Process) fdRead(f *file, arg []uint64) uint64 {
	list, count, out := arg[1], arg[2], arg[3]
	return p.transfer(f, rightRead, buffers{list, count}, nil, out)
}

func (p *Process) fdWrite(f *file, arg []uint64) uint64 {
	list, count, out := arg[1], arg[2], arg[3]
	return p.transfer(f, rightWrite, buffers{list, count}, nil, out)
}

func (p *Process) fdPread(f *file, arg []uint64) uint64 {
	list, count, offset, out := arg[1], arg[2], arg[3], arg[4]
	return p.transfer(f, rightRead, buffers{list, count}, &offset, out)
}

func (p *Process) fdPwrite(f *file, arg []uint64) uint64 {
	list, count, offset, out := arg[1], arg[2], arg[3], arg[4]
	return p.transfer(f, rightWrite, buffers{list, count}, &offset, out)
}

// buffers is a list in the guest's memory. Each entry has an address and a size of 32 bits.
type buffers struct{ at, count uint64 }

// transfer reads or writes, as right says, and puts the number of bytes at out. If offset is nil,
// it begins where the latest transfer ended.
func (p *Process) transfer(f *file, right uint64, all buffers, offset *uint64, out uint64) uint64 {
	do := (*Process).read
	if right == rightWrite {
		do = (*Process).write
	}
	switch {
	case f.kind == folder && right == rightRead:
		return eISDIR
	case f.rights&right == 0:
		return eBADF
	case offset != nil && f.kind == pipe:
		return eSPIPE
	}
	at, sum := f.at, 0
	if offset != nil {
		at = int64(*offset)
	} else if right == rightWrite && f.flags&flagAppend != 0 {
		at = f.data.size
	}
	if at < 0 {
		return eINVAL
	}
	for list := p.bytes(all.at, 8*all.count); len(list) > 0; list = list[8:] {
		b := p.bytes(uint64(binary.LittleEndian.Uint32(list)), uint64(binary.LittleEndian.Uint32(list[4:])))
		n, errno := do(p, f, b, at+int64(sum))
		if errno != 0 {
			return errno
		}
		sum += n
	}
	if offset == nil {
		f.at = at + int64(sum)
	}
	return p.put32(out, sum)
}

func (p *Process) read(f *file, b []byte, at int64) (int, uint64) {
	if s := p.stdioOf(f); s != nil {
		return result(s.read(b))
	}
	switch f.kind {
	case pipe:
		return p.readPipe(f, b)
	case devZero:
		clear(b)
		return len(b), 0
	case devRandom:
		_, _ = p.random.Read(b) // never fails
		return len(b), 0
	}
	return f.data.read(b, at), f.fails(Broken)
}

func (p *Process) write(f *file, b []byte, at int64) (int, uint64) {
	if s := p.stdioOf(f); s != nil {
		return result(s.write(b))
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
		return 0, eFBIG
	}
	errno := p.resize(f, max(f.data.size, at+int64(len(b))))
	if errno != 0 {
		return 0, errno
	}
	f.data.write(b, at)
	if f.flags&(flagDsync|flagSync) != 0 {
		errno = p.fdSync(f, nil)
	}
	return len(b), errno
}
