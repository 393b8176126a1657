//go:build linux && amd64

package native

import (
	"math"
	"unsafe"

	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/sim/machine"
)

// fileCalls has the calls for open files. read and write also take sockets.
var fileCalls = table{
	unix.SYS_READ:     supported(func(p *instance, a args) int64 { return p.read(a[0], buffers{{a[1], a[2]}}, nil) }),
	unix.SYS_READV:    supported(func(p *instance, a args) int64 { return p.read(a[0], p.buffers(a[1], a[2]), nil) }),
	unix.SYS_PREAD64:  supported(func(p *instance, a args) int64 { return p.read(a[0], buffers{{a[1], a[2]}}, new(int64(a[3]))) }),
	unix.SYS_PREADV:   supported(func(p *instance, a args) int64 { return p.read(a[0], p.buffers(a[1], a[2]), new(int64(a[3]))) }),
	unix.SYS_WRITE:    supported(func(p *instance, a args) int64 { return p.write(a[0], buffers{{a[1], a[2]}}, nil) }),
	unix.SYS_WRITEV:   supported(func(p *instance, a args) int64 { return p.write(a[0], p.buffers(a[1], a[2]), nil) }),
	unix.SYS_PWRITE64: supported(func(p *instance, a args) int64 { return p.write(a[0], buffers{{a[1], a[2]}}, new(int64(a[3]))) }),
	unix.SYS_PWRITEV:  supported(func(p *instance, a args) int64 { return p.write(a[0], p.buffers(a[1], a[2]), new(int64(a[3]))) }),

	unix.SYS_LSEEK:      supported(func(p *instance, a args) int64 { return result(p.file(a[0]).SetOffset(int64(a[1]), a[2])) }),
	unix.SYS_FTRUNCATE:  supported(func(p *instance, a args) int64 { return status(p.Resize(p.content(a[0]), int64(a[1]))) }),
	unix.SYS_FCHMOD:     supported(func(p *instance, a args) int64 { return status(p.file(a[0]).Chmod(a[1])) }),
	unix.SYS_FSYNC:      supported((*instance).fsync),
	unix.SYS_FDATASYNC:  supported((*instance).fsync),
	unix.SYS_SYNC:       supported((*instance).sync),
	unix.SYS_SYNCFS:     supported((*instance).sync),
	unix.SYS_FSTAT:      supported((*instance).fstat),
	unix.SYS_FALLOCATE:  supported((*instance).fallocate),
	unix.SYS_GETDENTS64: supported((*instance).getdents),
	unix.SYS_FLOCK:      supported((*instance).flock),
	unix.SYS_FSTATFS:    supported(fill(1, fileSystem)),

	unix.SYS_FCHOWN:          noEffect(),
	unix.SYS_FADVISE64:       noEffect(),
	unix.SYS_READAHEAD:       noEffect(),
	unix.SYS_SYNC_FILE_RANGE: noEffect(), // it promises nothing about a crash

	// After this error, programs copy with read and write.
	unix.SYS_SPLICE:          optional(unix.EINVAL),
	unix.SYS_SENDFILE:        optional(unix.EINVAL),
	unix.SYS_COPY_FILE_RANGE: optional(unix.EINVAL),
}

var fileSystem = unix.Statfs_t{
	Bsize: machine.PageSize, Frsize: machine.PageSize, Blocks: 1 << 24, Bfree: 1 << 23, Bavail: 1 << 23,
	Files: 1 << 24, Ffree: 1 << 23, Namelen: unix.NAME_MAX,
}

func (p *instance) file(fd uint64) *machine.File {
	f := p.File(p.handle(fd))
	require(f != nil, unix.ESPIPE)
	return f
}

// content is like file, for a call that uses the data.
func (p *instance) content(fd uint64) *machine.File {
	f := p.file(fd)
	p.storeFile(shareOf(f))
	return f
}

func (p *instance) isSocket(fd uint64) bool { return p.handle(fd) > machine.SignalFD }

func (p *instance) read(fd uint64, to buffers, offset *int64) int64 {
	if p.isSocket(fd) && offset == nil {
		return p.receive(fd, to, 0, 0, 0)
	}
	f, b := p.content(fd), p.scratch(to.size())
	n, errno := p.Read(f, b, offset)
	to.each(b[:n], p.poke)
	return p.blocking(fd, result(n, errno))
}

func (p *instance) write(fd uint64, from buffers, offset *int64) int64 {
	if fd == 2 {
		p.noteRace(from.each(p.scratch(from.size()), p.peek))
	}
	if p.isSocket(fd) && offset == nil {
		return p.send(fd, from, 0, 0)
	}
	f := p.content(fd)
	return p.blocking(fd, result(p.Write(f, from.each(p.scratch(from.size()), p.peek), offset)))
}

func (p *instance) fsync(a args) int64 { return status(p.Sync(p.content(a[0]))) }

func (p *instance) sync(args) int64 {
	p.Flush()
	return status(p.SyncAll())
}

func (p *instance) fstat(a args) int64 {
	if p.isSocket(a[0]) {
		return store(p, a[1], linuxStat(machine.Stat{Type: unix.S_IFSOCK, Mode: 0o777}))
	}
	return store(p, a[1], linuxStat(p.file(a[0]).Stat()))
}

// linuxStat adds 1 to the inode, because programs skip an entry with the inode 0.
func linuxStat(s machine.Stat) unix.Stat_t {
	t := unix.NsecToTimespec(s.Modified)
	return unix.Stat_t{
		Ino: s.Inode + 1, Nlink: 1, Mode: uint32(s.Type | s.Mode), Uid: machine.Owner, Gid: machine.Owner,
		Size: s.Size, Blksize: machine.PageSize, Blocks: (s.Size + 511) / 512, Atim: t, Mtim: t, Ctim: t,
	}
}

func (p *instance) fallocate(a args) int64 {
	switch f, mode, end := p.content(a[0]), int32(a[1]), int64(a[2]+a[3]); mode {
	case 0:
		return status(p.Resize(f, max(f.Stat().Size, end)))
	case unix.FALLOC_FL_KEEP_SIZE:
		return status(p.Resize(f, f.Stat().Size))
	}
	return status(unix.EOPNOTSUPP)
}

func (p *instance) getdents(a args) int64 {
	var all []byte
	errno := p.file(a[0]).ReadDir(func(name string, s machine.Stat, next int64) bool {
		e := unix.Dirent{Ino: s.Inode + 1, Off: next, Type: uint8(s.Type >> 12)}
		size := int(unsafe.Offsetof(e.Name)) + copy(bytesOf(&e.Name)[:unix.NAME_MAX], name)
		e.Reclen = uint16(size+8) &^ 7
		fits := len(all)+int(e.Reclen) <= int(uint32(a[2]))
		require(fits || len(all) > 0, unix.EINVAL)
		if fits {
			all = append(all, bytesOf(&e)[:e.Reclen]...)
		}
		return fits
	})
	p.poke(a[1], all)
	return result(len(all), errno)
}

func (p *instance) flock(a args) int64 {
	types := map[uint64]uint64{unix.LOCK_SH: machine.ReadLock, unix.LOCK_EX: machine.WriteLock, unix.LOCK_UN: machine.NoLock}
	lockType, ok := types[a[1]&^unix.LOCK_NB]
	require(ok, unix.EINVAL)
	return p.lock(p.file(a[0]), machine.WholeFile(machine.OfFlock, lockType), a[1]&unix.LOCK_NB == 0)
}

func (p *instance) lock(f *machine.File, want machine.Lock, waits bool) int64 {
	errno := p.Lock(f, want)
	if errno == machine.EAGAIN && waits {
		return p.retry()
	}
	return status(errno)
}

// recordLock is fcntl with F_GETLK, F_SETLK or F_SETLKW.
func (p *instance) recordLock(f *machine.File, family uint64, command int32, at uint64) int64 {
	l := load[unix.Flock_t](p, at)
	want := machine.WholeFile(family, uint64(l.Type))
	start, errno := new(*f).SetOffset(l.Start, uint64(l.Whence))
	check(errno)
	l.Len = min(l.Len, math.MaxInt64-start)
	want.Start = min(start, start+l.Len)
	require(want.Start >= 0, unix.EINVAL)
	if l.Len != 0 {
		want.End = max(start, start+l.Len)
	}
	if command != unix.F_GETLK {
		return p.lock(f, want, command == unix.F_SETLKW)
	}
	found, pid, errno := p.FindLock(f, want)
	if check(errno); found.Type == machine.NoLock {
		return store(p, at, int16(found.Type))
	}
	l = unix.Flock_t{Type: int16(found.Type), Start: found.Start, Pid: pid}
	if found.End < math.MaxInt64 {
		l.Len = found.End - found.Start
	}
	return store(p, at, l)
}
