//go:build linux && amd64

package native

import (
	"unsafe"

	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/sim/machine"
	"peerlab.example/peerlab/internal/sim/native/wire"
)

// fileCalls has the calls for open files. read and write also take sockets.
var fileCalls = table{
	unix.SYS_READ:     supported(transfer((*instance).read, oneBuffer, false)),
	unix.SYS_READV:    supported(transfer((*instance).read, (*instance).buffers, false)),
	unix.SYS_PREAD64:  supported(transfer((*instance).read, oneBuffer, true)),
	unix.SYS_PREADV:   supported(transfer((*instance).read, (*instance).buffers, true)),
	unix.SYS_WRITE:    supported(transfer((*instance).write, oneBuffer, false)),
	unix.SYS_WRITEV:   supported(transfer((*instance).write, (*instance).buffers, false)),
	unix.SYS_PWRITE64: supported(transfer((*instance).write, oneBuffer, true)),
	unix.SYS_PWRITEV:  supported(transfer((*instance).write, (*instance).buffers, true)),

	unix.SYS_LSEEK:      supported((*instance).lseek),
	unix.SYS_FTRUNCATE:  supported((*instance).ftruncate),
	unix.SYS_FSYNC:      supported((*instance).fsync),
	unix.SYS_FDATASYNC:  supported((*instance).fsync),
	unix.SYS_SYNC:       supported((*instance).sync),
	unix.SYS_SYNCFS:     supported((*instance).sync),
	unix.SYS_FALLOCATE:  partial((*instance).fallocate, "no ranges are collapsed, inserted or unshared"),
	unix.SYS_GETDENTS64: supported((*instance).getdents),
	unix.SYS_FLOCK:      supported((*instance).flock),

	unix.SYS_FADVISE64:       noEffect(),
	unix.SYS_READAHEAD:       noEffect(),
	unix.SYS_SYNC_FILE_RANGE: noEffect(), // it promises nothing about a crash

	// After this error, programs copy with read and write.
	unix.SYS_SPLICE:          optional(unix.EINVAL),
	unix.SYS_SENDFILE:        optional(unix.EINVAL),
	unix.SYS_COPY_FILE_RANGE: optional(unix.EINVAL),
}

// anyFile returns an open file, which may have O_PATH.
func (p *instance) anyFile(fd uint64) *machine.File {
	f := p.File(p.handle(fd))
	require(f != nil, unix.ESPIPE)
	return f
}

func (p *instance) file(fd uint64) *machine.File {
	f := p.anyFile(fd)
	require(f.Flags&machine.PathOnly == 0, unix.EBADF)
	return f
}

// content is like file, for a call that uses the data.
//
// World.Fork flushes all mappings, and must not change a run. So each call first stores the pages that
// could change its result. On a disk that is nearly full, those of any file can.
func (p *instance) content(fd uint64) *machine.File {
	const nearlyFull = 1 << 30 / machine.PageSize
	f := p.file(fd)
	p.storeFile(f)
	if len(p.windows) > 0 && f.FileSystem().FreeBlocks < nearlyFull {
		p.Flush()
	}
	return f
}

func (p *instance) isSocket(fd uint64) bool { return p.handle(fd) > machine.SignalFD }

type readOrWrite func(p *instance, fd uint64, memory buffers, offset *int64) int64

// transfer returns the handler for one form of read or write.
func transfer(do readOrWrite, memory func(p *instance, at, count uint64) buffers, hasOffset bool) handler {
	return func(p *instance, a args) int64 {
		fd, at, count, offset := a[0], a[1], a[2], int64(a[3])
		if hasOffset {
			return do(p, fd, memory(p, at, count), &offset)
		}
		return do(p, fd, memory(p, at, count), nil)
	}
}

func oneBuffer(_ *instance, at, size uint64) buffers { return buffers{{at, size}} }

func (p *instance) read(fd uint64, to buffers, offset *int64) int64 {
	if p.isSocket(fd) && offset == nil {
		return p.receive(p.socket(fd), to, 0).result
	}
	f, b := p.content(fd), p.scratch(to.size())
	checkAlignment(f, to)
	n, errno := p.Read(f, b, offset)
	to.each(b[:n], p.poke)
	if errno == machine.EAGAIN {
		p.await(fd, machine.Readable, 0)
	}
	return result(n, errno)
}

func (p *instance) write(fd uint64, from buffers, offset *int64) int64 {
	if fd == 2 {
		p.noteRace(from.each(p.scratch(from.size()), p.peek))
	}
	if p.isSocket(fd) && offset == nil {
		return p.send(p.socket(fd), outgoing{data: from}, 0)
	}
	f := p.content(fd)
	checkAlignment(f, from)
	rest := from.after(p.current.done)
	n, errno := p.Write(f, rest.each(p.scratch(rest.size()), p.peek), offset)
	if start, end := f.TakePendingSync(); end > 0 {
		p.child.Next, p.child.Arg = wire.DoSyncWrite, args{uint64(p.SyncDelay(f)), fd, uint64(start), uint64(end)}
	}
	return p.finishWrite(fd, from, 0, n, errno)
}

// sysSyncWrite finishes a write with O_SYNC, and returns its result.
func (p *instance) sysSyncWrite(a args) int64 {
	fd, from, to := a[1], int64(a[2]), int64(a[3])
	return result(to-from, p.SyncRange(p.content(fd), from, to))
}

// checkAlignment checks the addresses of a read or a write with O_DIRECT.
func checkAlignment(f *machine.File, memory buffers) {
	for _, b := range memory {
		require(f.Flags&machine.Direct == 0 || b.size == 0 || b.at%machine.DirectAlignment == 0, unix.EINVAL)
	}
}

func (p *instance) lseek(a args) int64 {
	fd, offset, whence := a[0], int64(a[1]), uint64(uint32(a[2]))
	return result(p.content(fd).SetOffset(offset, whence))
}

func (p *instance) ftruncate(a args) int64 {
	fd, size := a[0], int64(a[1])
	return status(p.Resize(p.content(fd), size))
}

func (p *instance) fsync(a args) int64 {
	fd := a[0]
	return status(p.Sync(p.content(fd)))
}

func (p *instance) sync(args) int64 {
	p.Flush()
	return status(p.SyncAll())
}

func (p *instance) fallocate(a args) int64 {
	fd, mode, offset, length := a[0], uint64(uint32(a[1])), int64(a[2]), int64(a[3])
	if other := mode &^ (machine.KeepSize | machine.PunchHole | machine.ZeroRange); other != 0 {
		return p.lacks(fallocateNames.ofBits(other), unix.EOPNOTSUPP)
	}
	return status(p.Allocate(p.content(fd), mode, offset, length))
}

func (p *instance) getdents(a args) int64 {
	fd, out, room := a[0], a[1], int(uint32(a[2]))
	var all []byte
	errno := p.ReadDir(p.file(fd), func(name string, s machine.Stat, next int64) bool {
		e := unix.Dirent{Ino: inodeNumber(s), Off: next, Type: uint8(s.Type >> 12)}
		size := int(unsafe.Offsetof(e.Name)) + copy(bytesOf(&e.Name), name)
		e.Reclen = uint16(size+8) &^ 7
		fits := len(all)+int(e.Reclen) <= room
		require(fits || len(all) > 0, unix.EINVAL)
		if fits {
			all = append(all, bytesOf(&e)[:e.Reclen]...)
		}
		return fits
	})
	p.poke(out, all)
	return result(len(all), errno)
}
