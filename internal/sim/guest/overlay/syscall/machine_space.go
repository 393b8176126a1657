//go:build wasip1

// This file is added to Go's package syscall. It has the calls about free space, which WASI lacks.

package syscall

import "unsafe"

//go:wasmimport machine allocate
func hostAllocate(fd int32, mode uint32, offset, length int64) Errno

//go:wasmimport machine statfs
//go:noescape
func hostStatfs(fd int32, flags lookupflags, path *byte, pathLen size, out unsafe.Pointer) Errno

//go:wasmimport machine fstatfs
//go:noescape
func hostFstatfs(fd int32, out unsafe.Pointer) Errno

type Fsid struct{ X__val [2]int32 }

// The host fills the fields up to Flags.
type Statfs_t struct {
	Blocks, Bfree, Bavail, Files, Ffree uint64
	Bsize, Frsize, Namelen, Flags       int64

	Type  int64
	Fsid  Fsid
	Spare [4]int64
}

func Statfs(path string, s *Statfs_t) error {
	if path == "" {
		return ENOENT
	}
	dirFd, pathPtr, pathLen := preparePath(path)
	return errnoErr(hostStatfs(dirFd, LOOKUP_SYMLINK_FOLLOW, pathPtr, pathLen, unsafe.Pointer(s)))
}

func Fstatfs(fd int, s *Statfs_t) error { return errnoErr(hostFstatfs(int32(fd), unsafe.Pointer(s))) }

func Fallocate(fd int, mode uint32, offset, length int64) error {
	MachineChange(MachineTruncate)
	return errnoErr(hostAllocate(int32(fd), mode, offset, length))
}
