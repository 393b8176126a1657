//go:build wasip1

// This file is added to Go's package syscall. It has the locks of files.

package syscall

import _ "unsafe" // for go:linkname

const (
	LOCK_SH = 1
	LOCK_EX = 2
	LOCK_NB = 4
	LOCK_UN = 8

	EWOULDBLOCK = EAGAIN
)

// Linux's commands for locks that belong to an open file. Package syscall has no names for them.
const ofdGetLock, ofdSetLock, ofdSetLockWait = 36, 37, 38

// These tell the host the kind of a lock: flock, a POSIX lock of a process, or a lock of an open file.
const (
	ofFlock = iota
	ofProcess
	ofOpenFile
)

// hostLock sets a lock to F_RDLCK, F_WRLCK or F_UNLCK. It fails with EAGAIN instead of waiting.
//
//go:wasmimport machine lock
func hostLock(fd, family, typ int32) Errno

// hostFindLock writes the type and the process of a lock that is in the way.
//
//go:wasmimport machine find_lock
//go:noescape
func hostFindLock(fd, family, typ int32, found *[2]int64) Errno

//go:linkname sleepForLock time.Sleep
func sleepForLock(nanoseconds int64)

type Flock_t struct {
	Type, Whence int16
	Start, Len   int64
	Pid          int32
}

func Flock(fd, how int) error {
	wait := how&LOCK_NB == 0
	switch how &^ LOCK_NB {
	case LOCK_SH:
		return setLock(fd, ofFlock, F_RDLCK, wait)
	case LOCK_EX:
		return setLock(fd, ofFlock, F_WRLCK, wait)
	case LOCK_UN:
		return setLock(fd, ofFlock, F_UNLCK, wait)
	}
	return EINVAL
}

// FcntlFlock ignores the range of a lock: each lock covers the whole file.
func FcntlFlock(fd uintptr, cmd int, lk *Flock_t) error {
	family := int32(ofProcess)
	if cmd >= ofdGetLock {
		family = ofOpenFile
	}
	switch cmd {
	case F_SETLK, F_SETLKW, ofdSetLock, ofdSetLockWait:
		return setLock(int(fd), family, int32(lk.Type), cmd == F_SETLKW || cmd == ofdSetLockWait)
	case F_GETLK, ofdGetLock:
		var found [2]int64
		if errno := hostFindLock(int32(fd), family, int32(lk.Type), &found); errno != 0 {
			return errno
		}
		if lk.Type = int16(found[0]); lk.Type != F_UNLCK {
			*lk = Flock_t{Type: lk.Type, Pid: int32(found[1])}
		}
		return nil
	}
	return EINVAL
}

// setLock waits by trying again, because this package cannot use Go's poller.
func setLock(fd int, family, typ int32, wait bool) error {
	const shortest, longest = 50e3, 10e6 // nanoseconds
	for pause := int64(shortest); ; pause = min(2*pause, longest) {
		if errno := hostLock(int32(fd), family, typ); errno != EAGAIN || !wait {
			return errnoErr(errno)
		}
		sleepForLock(pause)
	}
}
