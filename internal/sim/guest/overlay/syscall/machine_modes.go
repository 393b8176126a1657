//go:build wasip1

// This file is added to Go's package syscall. It has the modes of files, which WASI lacks.

package syscall

import "unsafe"

//go:wasmimport machine mkdir
//go:noescape
func hostMkdir(fd int32, path *byte, pathLen size, mode uint32) Errno

//go:wasmimport machine chmod
//go:noescape
func hostChmod(fd int32, flags lookupflags, path *byte, pathLen size, mode uint32) Errno

//go:wasmimport machine fchmod
func hostFchmod(fd int32, mode uint32) Errno

//go:wasmimport machine make_socket
//go:noescape
func hostMakeSocket(fd int32, path *byte, pathLen size, mode uint32) Errno

var umask uint32 = 0o022

func setUmask(mask int) (old int) {
	old, umask = int(umask), uint32(mask)&0o777
	return old
}

func Mkdirat(dirfd int, path string, mode uint32) error {
	return errnoErr(hostMkdir(int32(dirfd), unsafe.StringData(path), size(len(path)), mode&^umask))
}

// MachineMakeSocket creates the file that names a Unix socket.
func MachineMakeSocket(path string) error {
	dirFd, pathPtr, pathLen := preparePath(path)
	return errnoErr(hostMakeSocket(dirFd, pathPtr, pathLen, 0o777&^umask))
}

func Fchmodat(dirfd int, path string, mode uint32, flags int) error {
	return errnoErr(hostChmod(int32(dirfd), LOOKUP_SYMLINK_FOLLOW, unsafe.StringData(path), size(len(path)), mode))
}

func chmod(path string, mode uint32) error {
	if path == "" {
		return ENOENT
	}
	dirFd, pathPtr, pathLen := preparePath(path)
	return errnoErr(hostChmod(dirFd, LOOKUP_SYMLINK_FOLLOW, pathPtr, pathLen, mode))
}
