package machine

// Stat describes a file.
type Stat struct {
	Inode              uint64
	Type, Mode         uint64 // together, they are st_mode
	Links              uint64
	Device             uint64 // st_rdev
	User, Group        uint32
	Size               int64
	Sectors            int64 // st_blocks
	Accessed, Modified int64 // in nanoseconds since 1970; as with noatime, reading changes neither
	Changed            int64 // st_ctime: the latest change of its content, attributes or names
}

// fileTimes are the atime, mtime and ctime of an inode; see Stat.
type fileTimes struct{ accessed, modified, changed int64 }

// createdAt returns the times of a new inode.
func createdAt(now int64) fileTimes { return fileTimes{now, now, now} }

// Owner is the ID of the only user of a machine without an image, and of that user's group.
const Owner = 1

// The values of Stat.Type.
const (
	TypePipe    = 0o010000
	TypeDevice  = 0o020000
	TypeDir     = 0o040000
	TypeRegular = 0o100000
	TypeSymlink = 0o120000
	TypeSocket  = 0o140000
)

// Stat is fstat.
func (n *inode) Stat() Stat {
	s := Stat{
		Inode: n.uniqueNumber(), Type: TypeDevice, Mode: n.mode, Links: uint64(n.links), User: n.user, Group: n.group,
		Size: n.data.size, Sectors: n.data.blocks.count() * blockSize / sectorSize,
		Accessed: n.accessed, Modified: n.modified, Changed: n.changed,
	}
	switch n.kind {
	case directory:
		s.Type = TypeDir
		// A directory with mounted or generated entries has an unknown number of subdirectories. It
		// reports 1 link, which tells find(1) not to rely on that number.
		if n.links > 0 && n.real == nil && n.mounted == nil && !n.generated {
			s.Links += 1 + uint64(n.subdirs) // its own "." and their ".."
		}
	case regular:
		s.Type = TypeRegular
		if n.real != nil {
			s.Sectors = (s.Size + sectorSize - 1) / sectorSize
		}
	case symlink:
		s.Type, s.Size = TypeSymlink, int64(len(n.target))
	case socketFile:
		s.Type = TypeSocket
	case pipe:
		s.Type, s.Links = TypePipe, 1
	case terminal:
		s.Links = 1
	case devNull:
		s.Device = 1<<8 | 3 // daemon(3) checks it
	}
	return s
}

// changeInode sets the ctime of an inode that is about to change. It fails on a read-only disk.
func (p *Process) changeInode(n *inode) Errno {
	errno := n.faultErrno(ReadOnly)
	if errno == 0 {
		n.changed = p.Machine.WallClock()
		n.noteChange()
	}
	return errno
}

// changeAttributes is changeInode for a file that need not be open for writing.
func (p *Process) changeAttributes(f *File) Errno {
	if f.via.isReadOnly() {
		return EROFS
	}
	return p.changeInode(f.inode)
}

// touch is changeInode for a change of content, which also sets the mtime.
func (p *Process) touch(n *inode) Errno {
	errno := p.changeInode(n)
	if errno == 0 {
		n.modified = n.changed
	}
	return errno
}

// SetTimes sets Stat.Accessed and Stat.Modified.
func (p *Process) SetTimes(f *File, accessed, modified int64) Errno {
	errno := p.changeAttributes(f)
	if errno == 0 {
		f.accessed, f.modified = accessed, modified
	}
	return errno
}

// modeBits are the bits of a mode that programs can set.
const modeBits = 0o7777

// Chmod sets the permissions.
func (p *Process) Chmod(f *File, mode uint64) Errno {
	errno := p.changeAttributes(f)
	if errno == 0 {
		f.mode = mode & modeBits
	}
	return errno
}

// Chown sets the user and the group. Like root, a program may choose any.
func (p *Process) Chown(f *File, user, group uint32) Errno {
	errno := p.changeAttributes(f)
	if errno == 0 {
		f.user, f.group = user, group
	}
	return errno
}
