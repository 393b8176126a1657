package machine

import "math/rand/v2"

// This file counts the space that files use on a simulated disk, and decides what happens to a
// write when the disk is full.

// diskUsage is what files take on a disk.
type diskUsage struct {
	files  int64
	blocks int64
	filled int64 // the blocks with more than zeros; only they need real memory
}

func (s diskUsage) plus(other diskUsage) diskUsage {
	return diskUsage{s.files + other.files, s.blocks + other.blocks, s.filled + other.filled}
}

func (s diskUsage) minus(other diskUsage) diskUsage {
	return diskUsage{s.files - other.files, s.blocks - other.blocks, s.filled - other.filled}
}

// updateUsage updates Disk.used after a change of an inode. A file takes space while it has a name, or is
// open or mapped.
func (n *inode) updateUsage() {
	d, takes := n.disk, diskUsage{}
	if n.links+n.users > 0 && n.stored() && n.kind != terminal {
		takes = diskUsage{1, n.data.blocks.count(), n.data.blocks.countFilled()}
	} else if len(d.journal) > 0 {
		// A power loss could undo the file's removal, so its data stays in memory for now.
		d.removed += n.accounted.filled
	}
	if n.links+n.users == 0 {
		delete(d.dirtyFiles, n)
	}
	d.used, n.accounted = d.used.plus(takes).minus(n.accounted), takes
	if d.removed > maxRemovedBlocks {
		d.commit(len(d.journal))
	}
}

// hold and release count the open files and the mappings of an inode.
func (n *inode) hold()    { n.users++; n.updateUsage() }
func (n *inode) release() { n.users--; n.updateUsage() }

// freeBlocks returns how many more blocks a file can get. A disk with the fault Full has none, even after
// a removal, as if another program took them.
func (n *inode) freeBlocks() int64 {
	if n.fault() == Full {
		return 0
	}
	return max(0, n.disk.blocks-n.disk.used.blocks)
}

// room returns how many bytes from one offset to before another have a block, or can get one.
func (n *inode) room(from, to int64) int64 {
	free := n.freeBlocks()
	for hole := range n.data.blocks.holes(blocksOf(from, to)) {
		if hole.count() > free {
			return max(0, (hole.first+free)*blockSize-from)
		}
		free -= hole.count()
	}
	return to - from
}

// writable returns how many bytes of a write the disk accepts.
//
// If the bytes do not all fit, Linux may write some or none, so the seed chooses. With the injected
// fault Full, a write that extends the file is cut short even if it would fit into the file's last
// block. Otherwise, a log of short records would seldom notice the fault. It is cut at a random
// point, as if a block ended there.
func (p *Process) writable(n *inode, at, length int64) int64 {
	room := n.room(at, at+length)
	grows := at+length > max(n.data.size, n.data.reserved)
	if room == length && (!grows || n.fault() != Full) {
		return length
	}
	r := rand.New(rand.NewPCG(p.world.seed^p.Machine.number<<32, n.number<<44^uint64(at)))
	switch {
	case oneIn(r, 4):
		return 0
	case room < length:
		return room
	}
	bits := at | length | blockSize
	// step is the largest power of 2 that divides the offset, the length and the block size. A
	// block can end only at a multiple of it, so an aligned record of 512 bytes is never split.
	step := bits & -bits
	return r.Int64N(length/step) * step
}

// The bits of the mode of Allocate, with the numbers of Linux.
const (
	KeepSize  = 0x01
	PunchHole = 0x02
	ZeroRange = 0x10
)

// Allocate is fallocate.
func (p *Process) Allocate(f *File, mode uint64, offset, length int64) Errno {
	action, end := mode&^KeepSize, offset+length
	switch {
	case offset < 0 || length <= 0:
		return EINVAL
	case action != 0 && action != ZeroRange && mode != PunchHole|KeepSize:
		return EOPNOTSUPP
	case f.Flags&Write == 0:
		return EBADF
	case f.kind == pipe:
		return ESPIPE
	case f.kind != regular:
		return ENODEV
	case length > MaxFileSize-offset:
		return EFBIG
	}
	if errno := p.touch(f.inode); errno != 0 {
		return errno
	}
	if action != PunchHole && f.room(offset, end) < length {
		return ENOSPC
	}
	if action != 0 {
		f.punchHole(offset, end)
	}
	if action != PunchHole {
		f.reserve(offset, end)
	}
	if mode&KeepSize == 0 && end > f.data.size {
		f.resize(end)
	}
	return 0
}

// FileSystem describes a disk. Its blocks have PageSize bytes, and it has an inode for each of them.
type FileSystem struct {
	Blocks, FreeBlocks, FreeInodes uint64
	Flags                          uint64 // with the numbers of Linux
}

// FileSystem is fstatfs.
func (f *File) FileSystem() FileSystem {
	const readOnly, noAtime = 0x1, 0x400
	d := f.disk
	fs := FileSystem{uint64(d.blocks), uint64(f.freeBlocks()), uint64(max(0, d.blocks-d.used.files)), noAtime}
	if f.fault() == ReadOnly || f.via.isReadOnly() {
		fs.Flags |= readOnly
	}
	return fs
}
