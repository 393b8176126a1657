//go:build wasip1

// This file is added to Go's package syscall, so that programs can map files for reading.

package syscall

import "unsafe"

//go:wasmimport machine mmap
//go:noescape
func hostMmap(fd int32, at unsafe.Pointer, size int32, claimed, offset int64) Errno

//go:wasmimport machine munmap
//go:noescape
func hostMunmap(at unsafe.Pointer) Errno

const (
	PROT_NONE  = 0
	PROT_READ  = 1
	PROT_WRITE = 2

	MAP_FILE      = 0
	MAP_SHARED    = 1
	MAP_PRIVATE   = 2
	MAP_ANON      = 0x20
	MAP_ANONYMOUS = MAP_ANON
	MAP_NORESERVE = 0x4000
	MAP_POPULATE  = 0x8000

	MADV_NORMAL     = 0
	MADV_RANDOM     = 1
	MADV_SEQUENTIAL = 2
	MADV_WILLNEED   = 3

	MS_ASYNC      = 1
	MS_INVALIDATE = 2
	MS_SYNC       = 4

	SYS_MADVISE = 233
)

// mapRoom is how much a file may grow while it is mapped. Programs map far more than their files have,
// etcd for example 10 GiB, and a program has only 4 GiB.
const mapRoom = 64 << 20

// mapped keeps the memory of mappings from the garbage collector. wasip1 has only one thread.
var mapped map[*byte]bool

// Mmap returns new memory, which the machine keeps equal to a file unless the mapping is for writing.
func Mmap(fd int, offset int64, length, prot, flags int) ([]byte, error) {
	const pageSize, most = 4096, 1<<31 - 1
	anonymous, writable := flags&MAP_ANON != 0, prot&PROT_WRITE != 0
	if length <= 0 || offset < 0 || offset%pageSize != 0 || flags&(MAP_SHARED|MAP_PRIVATE) == 0 {
		return nil, EINVAL
	}
	size := length
	if !anonymous {
		var s Stat_t
		if err := Fstat(fd, &s); err != nil {
			return nil, err
		}
		if writable && flags&MAP_SHARED != 0 {
			print("peerlab: the simulation cannot map a file for writing; use --runner process or netns\n")
			return nil, ENOSYS
		}
		size = min(length, max(int(s.Size)-int(offset), 0)+mapRoom)
	}
	if size > most {
		return nil, ENOMEM
	}
	first := &make([]byte, size)[0]
	if mapped == nil {
		mapped = map[*byte]bool{}
	}
	mapped[first] = true
	if anonymous {
		return unsafe.Slice(first, length), nil
	}
	if errno := hostMmap(int32(fd), unsafe.Pointer(first), int32(size), int64(length), offset); errno != 0 {
		delete(mapped, first)
		return nil, errno
	}
	if writable { // a private copy
		hostMunmap(unsafe.Pointer(first))
	}
	// The slice may be longer than the memory. That part is beyond the end of the file, which no program
	// may read.
	return unsafe.Slice(first, length), nil
}

func Munmap(b []byte) error {
	if len(b) == 0 || !mapped[&b[0]] {
		return EINVAL
	}
	errno := hostMunmap(unsafe.Pointer(&b[0]))
	delete(mapped, &b[0])
	return errnoErr(errno)
}

// Madvise ignores hints about the order of reads. Other advice would change the memory.
func Madvise(b []byte, advice int) error {
	if advice > MADV_WILLNEED {
		return EINVAL
	}
	return nil
}

// A machine never swaps, so all memory is locked.

func Mlock(b []byte) error   { return nil }
func Munlock(b []byte) error { return nil }
