//go:build linux && amd64

package native

import (
	"math"

	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/sim/machine"
)

// statCalls has the calls that read or set the attributes of a file.
var statCalls = table{
	unix.SYS_NEWFSTATAT: supported((*instance).fstatat),
	unix.SYS_FACCESSAT2: supported((*instance).faccessat),
	unix.SYS_FCHMODAT2:  supported((*instance).fchmodat),
	unix.SYS_FCHOWNAT:   supported((*instance).fchownat),
	unix.SYS_UTIMENSAT:  supported((*instance).utimensat),
	unix.SYS_STATFS:     supported((*instance).statfs),

	unix.SYS_FSTAT:   supported((*instance).fstat),
	unix.SYS_FCHMOD:  supported((*instance).fchmod),
	unix.SYS_FCHOWN:  supported((*instance).fchown),
	unix.SYS_FSTATFS: supported((*instance).fstatfs),

	unix.SYS_FACCESSAT: supported(withFlags(3, 0, (*instance).faccessat)),
	unix.SYS_FCHMODAT:  supported(withFlags(3, 0, (*instance).fchmodat)),
	unix.SYS_STAT:      supported(inCwd(withFlags(3, 0, (*instance).fstatat))),
	unix.SYS_LSTAT:     supported(inCwd(withFlags(3, unix.AT_SYMLINK_NOFOLLOW, (*instance).fstatat))),
	unix.SYS_ACCESS:    supported(inCwd(withFlags(3, 0, (*instance).faccessat))),
	unix.SYS_CHMOD:     supported(inCwd(withFlags(3, 0, (*instance).fchmodat))),
	unix.SYS_CHOWN:     supported(inCwd(withFlags(4, 0, (*instance).fchownat))),
	unix.SYS_LCHOWN:    supported(inCwd(withFlags(4, unix.AT_SYMLINK_NOFOLLOW, (*instance).fchownat))),
}

// inodeNumber adds 1, because programs skip an entry with the inode 0.
func inodeNumber(s machine.Stat) uint64 { return s.Inode + 1 }

func linuxStat(s machine.Stat) unix.Stat_t {
	modified := unix.NsecToTimespec(s.Modified)
	return unix.Stat_t{
		Ino: inodeNumber(s), Nlink: s.Links, Mode: uint32(s.Type | s.Mode), Uid: s.User, Gid: s.Group,
		Size: s.Size, Blksize: machine.PageSize, Blocks: s.Sectors,
		Atim: unix.NsecToTimespec(s.Accessed), Mtim: modified, Ctim: modified,
	}
}

func (p *instance) stat(f *machine.File) unix.Stat_t {
	p.storeFile(f) // for its blocks
	return linuxStat(f.Stat())
}

var socketStat = machine.Stat{Type: machine.TypeSocket, Mode: 0o777, Links: 1, User: machine.Owner, Group: machine.Owner}

func (p *instance) fstat(a args) int64 {
	fd, out := a[0], a[1]
	if p.isSocket(fd) {
		return store(p, out, linuxStat(socketStat))
	}
	return store(p, out, p.stat(p.anyFile(fd)))
}

func (p *instance) fstatat(a args) int64 {
	const nothingToDo = unix.AT_NO_AUTOMOUNT | unix.AT_STATX_SYNC_TYPE // for a local disk
	dir, name, out, flags := a[0], a[1], a[2], a[3]
	if p.namesDescriptor(dir, name, flags) {
		return p.fstat(args{dir, out})
	}
	return store(p, out, p.stat(p.find(dir, name, flags&^nothingToDo)))
}

// faccessat answers as for root, because permissions forbid nothing.
func (p *instance) faccessat(a args) int64 {
	dir, name, mode, flags := a[0], a[1], uint32(a[2]), a[3]
	require(mode&^(unix.R_OK|unix.W_OK|unix.X_OK) == 0, unix.EINVAL)
	f := p.find(dir, name, flags&^unix.AT_EACCESS) // the real and the effective user are the same
	s := f.Stat()
	require(mode&unix.W_OK == 0 || f.FileSystem().Flags&unix.ST_RDONLY == 0, unix.EROFS)
	require(mode&unix.X_OK == 0 || s.Type == machine.TypeDir || s.Mode&0o111 != 0, unix.EACCES)
	return 0
}

func (p *instance) fchmod(a args) int64 {
	fd, mode := a[0], a[1]
	return status(p.file(fd).Chmod(mode))
}

func (p *instance) fchmodat(a args) int64 {
	dir, name, mode, flags := a[0], a[1], a[2], a[3]
	f := p.find(dir, name, flags)
	require(f.Stat().Type != machine.TypeSymlink, unix.EOPNOTSUPP)
	return status(f.Chmod(mode))
}

func (p *instance) fchown(a args) int64 {
	fd, user, group := a[0], uint32(a[1]), uint32(a[2])
	return chown(p.file(fd), user, group)
}

func (p *instance) fchownat(a args) int64 {
	dir, name, user, group, flags := a[0], a[1], uint32(a[2]), uint32(a[3]), a[4]
	return chown(p.find(dir, name, flags), user, group)
}

func chown(f *machine.File, user, group uint32) int64 {
	const unchanged = math.MaxUint32
	if user == unchanged {
		user = f.Stat().User
	}
	if group == unchanged {
		group = f.Stat().Group
	}
	return status(f.Chown(user, group))
}

func (p *instance) utimensat(a args) int64 {
	dir, name, timesAt, flags := a[0], a[1], a[2], a[3]
	if name == 0 { // futimens
		flags |= unix.AT_EMPTY_PATH
	}
	f, times := p.find(dir, name, flags), [2]unix.Timespec{{Nsec: unix.UTIME_NOW}, {Nsec: unix.UTIME_NOW}}
	if timesAt != 0 {
		times = load[[2]unix.Timespec](p, timesAt)
	}
	old := f.Stat()
	return status(f.SetTimes(p.newTime(old.Accessed, times[0]), p.newTime(old.Modified, times[1])))
}

// newTime returns a time of a file after utimensat.
func (p *instance) newTime(old int64, t unix.Timespec) int64 {
	switch t.Nsec {
	case unix.UTIME_OMIT:
		return old
	case unix.UTIME_NOW:
		return p.Machine.WallClock()
	}
	require(t.Nsec >= 0 && t.Nsec < 1e9, unix.EINVAL)
	return t.Nano()
}

func (p *instance) statfs(a args) int64 {
	name, out := a[0], a[1]
	return store(p, out, p.fileSystem(p.find(here, name, 0)))
}

func (p *instance) fstatfs(a args) int64 {
	fd, out := a[0], a[1]
	return store(p, out, p.fileSystem(p.anyFile(fd)))
}

func (p *instance) fileSystem(f *machine.File) unix.Statfs_t {
	p.Flush() // for the free blocks
	fs := f.FileSystem()
	return unix.Statfs_t{
		Bsize: machine.PageSize, Frsize: machine.PageSize, Namelen: machine.MaxNameLength, Flags: int64(fs.Flags),
		Blocks: fs.Blocks, Bfree: fs.FreeBlocks, Bavail: fs.FreeBlocks, Files: fs.Blocks, Ffree: fs.FreeInodes,
	}
}
