//go:build linux && amd64

package native

import (
	"math"
	"strings"

	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/sim/machine"
)

// This file implements stat, chmod, chown and their relatives for simulated programs. In a handler,
// dir is a descriptor or AT_FDCWD, and name is the address of a path in the program's memory. inCwd
// and withFlags adapt the old form of a call to the handler of its newest form.

// statCalls has the calls that read or set the attributes of a file.
var statCalls = Table{
	unix.SYS_NEWFSTATAT: Supported((*Process).fstatat),
	unix.SYS_STATX:      Supported((*Process).statx),
	unix.SYS_FACCESSAT2: Supported((*Process).faccessat),
	unix.SYS_FCHMODAT2:  Supported((*Process).fchmodat),
	unix.SYS_FCHOWNAT:   Supported((*Process).fchownat),
	unix.SYS_UTIMENSAT:  Supported((*Process).utimensat),
	unix.SYS_STATFS:     Supported((*Process).statfs),

	unix.SYS_FSTAT:   Supported((*Process).fstat),
	unix.SYS_FCHMOD:  Supported((*Process).fchmod),
	unix.SYS_FCHOWN:  Supported((*Process).fchown),
	unix.SYS_FSTATFS: Supported((*Process).fstatfs),

	unix.SYS_FACCESSAT: Supported(withFlags(3, noFlags, (*Process).faccessat)),
	unix.SYS_FCHMODAT:  Supported(withFlags(3, noFlags, (*Process).fchmodat)),
	unix.SYS_STAT:      Supported(inCwd(withFlags(3, noFlags, (*Process).fstatat))),
	unix.SYS_LSTAT:     Supported(inCwd(withFlags(3, unix.AT_SYMLINK_NOFOLLOW, (*Process).fstatat))),
	unix.SYS_ACCESS:    Supported(inCwd(withFlags(3, noFlags, (*Process).faccessat))),
	unix.SYS_CHMOD:     Supported(inCwd(withFlags(3, noFlags, (*Process).fchmodat))),
	unix.SYS_CHOWN:     Supported(inCwd(withFlags(4, noFlags, (*Process).fchownat))),
	unix.SYS_LCHOWN:    Supported(inCwd(withFlags(4, unix.AT_SYMLINK_NOFOLLOW, (*Process).fchownat))),
	unix.SYS_FUTIMESAT: Supported((*Process).futimesat),
	unix.SYS_UTIMES:    Supported(inCwd((*Process).futimesat)),
	unix.SYS_UTIME:     Supported((*Process).utime),

	unix.SYS_GETXATTR: noAttributes, unix.SYS_LGETXATTR: noAttributes, unix.SYS_FGETXATTR: noAttributes,
	unix.SYS_LISTXATTR: noAttributes, unix.SYS_LLISTXATTR: noAttributes, unix.SYS_FLISTXATTR: noAttributes,
	unix.SYS_REMOVEXATTR: noAttributes, unix.SYS_LREMOVEXATTR: noAttributes, unix.SYS_FREMOVEXATTR: noAttributes,
}

// noAttributes fails as a file system without extended attributes does, and does not warn the user,
// since tools such as ls read attributes all the time. The calls that set one are left out of the
// table on purpose, so that they are reported as unsupported.
var noAttributes = Optional(unix.EOPNOTSUPP)

// inodeNumber returns the inode number that programs see. It adds 1, because they skip a directory
// entry with the inode 0.
func inodeNumber(s machine.Stat) uint64 { return s.Inode + 1 }

func linuxStat(s machine.Stat) unix.Stat_t {
	return unix.Stat_t{
		Ino: inodeNumber(s), Nlink: s.Links, Mode: uint32(s.Type | s.Mode), Uid: s.User, Gid: s.Group,
		Rdev: s.Device, Size: s.Size, Blksize: machine.PageSize, Blocks: s.Sectors,
		Atim: unix.NsecToTimespec(s.Accessed), Mtim: unix.NsecToTimespec(s.Modified), Ctim: unix.NsecToTimespec(s.Changed),
	}
}

// The minor numbers of a tmpfs and of sockets. The disk has 0, and volumes follow the sockets.
const tmpfsDevice, socketDevice = 4, 8

func (p *Process) stat(f *machine.File) unix.Stat_t {
	p.storeFile(f) // writes through mmap can change its number of blocks
	s := linuxStat(f.Stat())
	if f.InMemory() {
		s.Dev = tmpfsDevice
	} else if f.Volume() != 0 {
		s.Dev = socketDevice + f.Volume()
	}
	return s
}

var socketStat = machine.Stat{Type: machine.TypeSocket, Mode: 0o777, Links: 1}

func (p *Process) statOpen(fd uint64) unix.Stat_t {
	if p.isSocket(fd) {
		s := linuxStat(socketStat)
		s.Uid, s.Gid = p.Credentials().User.Effective, p.Credentials().Group.Effective
		s.Dev, s.Ino = socketDevice, uint64(p.socket(fd).Inode)
		return s
	}
	return p.stat(p.fileOrPath(fd))
}

func (p *Process) statAt(dir, name, flags uint64) unix.Stat_t {
	const nothingToDo = unix.AT_NO_AUTOMOUNT | unix.AT_STATX_SYNC_TYPE // for a local disk
	if p.namesDescriptor(dir, name, flags) {
		return p.statOpen(dir)
	}
	return p.stat(p.lookupFile(dir, name, flags&^nothingToDo))
}

func (p *Process) fstat(a Args) int64 {
	fd, out := a[0], a[1]
	return Store(p, out, p.statOpen(fd))
}

func (p *Process) fstatat(a Args) int64 {
	dir, name, out, flags := a[0], a[1], a[2], a[3]
	return Store(p, out, p.statAt(dir, name, flags))
}

// statx reports no birth time, like some file systems of Linux.
func (p *Process) statx(a Args) int64 {
	dir, name, flags, out := a[0], a[1], a[2], a[4]
	Require(out != 0, unix.EFAULT) // Rust tests for the call in this way
	s := p.statAt(dir, name, flags)
	stamp := func(t unix.Timespec) unix.StatxTimestamp {
		return unix.StatxTimestamp{Sec: t.Sec, Nsec: uint32(t.Nsec)}
	}
	return Store(p, out, unix.Statx_t{
		Mask: unix.STATX_BASIC_STATS, Ino: s.Ino, Nlink: uint32(s.Nlink), Mode: uint16(s.Mode), Uid: s.Uid, Gid: s.Gid,
		Size: uint64(s.Size), Blksize: uint32(s.Blksize), Blocks: uint64(s.Blocks), Dev_minor: uint32(s.Dev),
		Rdev_major: unix.Major(s.Rdev), Rdev_minor: unix.Minor(s.Rdev),
		Atime: stamp(s.Atim), Mtime: stamp(s.Mtim), Ctime: stamp(s.Ctim),
	})
}

// faccessat answers as it would for root, because machines do not enforce permissions.
func (p *Process) faccessat(a Args) int64 {
	dir, name, mode, flags := a[0], a[1], uint32(a[2]), a[3]
	Require(mode&^(unix.R_OK|unix.W_OK|unix.X_OK) == 0, unix.EINVAL)
	f := p.lookupFile(dir, name, flags&^unix.AT_EACCESS) // the real and the effective user are the same
	s := f.Stat()
	Require(mode&unix.W_OK == 0 || f.FileSystem().Flags&unix.ST_RDONLY == 0, unix.EROFS)
	Require(mode&unix.X_OK == 0 || s.Type == machine.TypeDir || s.Mode&0o111 != 0, unix.EACCES)
	return 0
}

// finishSetAttributes returns the result of a call that has set the attributes of a file. After a
// success, it tells inotify.
func (p *Process) finishSetAttributes(f *machine.File, errno machine.Errno) int64 {
	FailOn(errno)
	p.Notify(f, machine.NewAttributes)
	return 0
}

func (p *Process) fchmod(a Args) int64 {
	fd, mode := a[0], a[1]
	if p.isSocket(fd) {
		return p.Ignores("a socket")
	}
	return p.finishSetAttributes(p.file(fd), p.Chmod(p.file(fd), mode))
}

func (p *Process) fchmodat(a Args) int64 {
	dir, name, mode, flags := a[0], a[1], a[2], a[3]
	f := p.lookupFile(dir, name, flags)
	Require(f.Stat().Type != machine.TypeSymlink, unix.EOPNOTSUPP)
	return p.finishSetAttributes(f, p.Chmod(f, mode))
}

func (p *Process) fchown(a Args) int64 {
	fd, user, group := a[0], uint32(a[1]), uint32(a[2])
	if p.isSocket(fd) {
		return p.Ignores("a socket")
	}
	return p.chown(p.file(fd), user, group)
}

func (p *Process) fchownat(a Args) int64 {
	dir, name, user, group, flags := a[0], a[1], uint32(a[2]), uint32(a[3]), a[4]
	return p.chown(p.lookupFile(dir, name, flags), user, group)
}

func (p *Process) chown(f *machine.File, user, group uint32) int64 {
	const unchanged = math.MaxUint32
	if user == unchanged {
		user = f.Stat().User
	}
	if group == unchanged {
		group = f.Stat().Group
	}
	return p.finishSetAttributes(f, p.Chown(f, user, group))
}

func (p *Process) utimensat(a Args) int64 {
	dir, name, timesAt, flags := a[0], a[1], a[2], a[3]
	if name == 0 { // futimens
		flags |= unix.AT_EMPTY_PATH
	}
	return setTimes(p, p.lookupFile(dir, name, flags), timesAt, func(t unix.Timespec) unix.Timespec { return t })
}

func (p *Process) futimesat(a Args) int64 {
	dir, name, timesAt := a[0], a[1], a[2]
	return setTimes(p, p.lookupFile(dir, name, 0), timesAt, func(t unix.Timeval) unix.Timespec {
		return unix.Timespec{Sec: t.Sec, Nsec: t.Usec * 1e3}
	})
}

func (p *Process) utime(a Args) int64 {
	name, timesAt := a[0], a[1]
	return setTimes(p, p.lookupFile(atFDCWD, name, 0), timesAt, func(seconds int64) unix.Timespec { return unix.Timespec{Sec: seconds} })
}

// setTimes reads two times of the type T, or takes the current time if their address is 0.
func setTimes[T any](p *Process, f *machine.File, at uint64, convert func(T) unix.Timespec) int64 {
	times := [2]unix.Timespec{{Nsec: unix.UTIME_NOW}, {Nsec: unix.UTIME_NOW}}
	if at != 0 {
		given := Load[[2]T](p, at)
		times = [2]unix.Timespec{convert(given[0]), convert(given[1])}
	}
	if times[0].Nsec == unix.UTIME_OMIT && times[1].Nsec == unix.UTIME_OMIT {
		return 0 // not even the ctime changes
	}
	old := f.Stat()
	return p.finishSetAttributes(f, p.SetTimes(f, p.newTime(old.Accessed, times[0]), p.newTime(old.Modified, times[1])))
}

// newTime returns a time of a file after utimensat.
func (p *Process) newTime(old int64, t unix.Timespec) int64 {
	switch t.Nsec {
	case unix.UTIME_OMIT:
		return old
	case unix.UTIME_NOW:
		return p.Machine.WallClock()
	}
	Require(t.Nsec >= 0 && t.Nsec < 1e9, unix.EINVAL)
	return t.Nano()
}

func (p *Process) statfs(a Args) int64 {
	name, out := a[0], a[1]
	return Store(p, out, p.fileSystem(p.lookupFile(atFDCWD, name, 0)))
}

func (p *Process) fstatfs(a Args) int64 {
	fd, out := a[0], a[1]
	return Store(p, out, p.fileSystem(p.fileOrPath(fd)))
}

func (p *Process) fileSystem(f *machine.File) unix.Statfs_t {
	p.Flush() // writes through mmap can change the free blocks
	fs, kind := f.FileSystem(), int64(0)
	if f.InMemory() {
		kind = unix.TMPFS_MAGIC
	} else if strings.HasPrefix(f.Path()+"/", cgroupDir+"/") {
		kind = unix.CGROUP2_SUPER_MAGIC
	}
	return unix.Statfs_t{
		Type: kind, Bsize: machine.PageSize, Frsize: machine.PageSize, Namelen: machine.MaxNameLength, Flags: int64(fs.Flags),
		Blocks: fs.Blocks, Bfree: fs.FreeBlocks, Bavail: fs.FreeBlocks, Files: fs.Blocks, Ffree: fs.FreeInodes,
	}
}
