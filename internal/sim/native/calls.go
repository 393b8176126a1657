//go:build linux && amd64

package native

import (
	"slices"

	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/sim/machine"
	"peerlab.example/peerlab/internal/sim/native/wire"
)

// args are the arguments of a system call.
type args = [6]uint64

// handler does a system call. An error is a negative result, or a panic from check.
type handler = func(*instance, args) int64

var tables = []table{
	hostCalls, systemCalls, timeCalls, descriptorCalls, fileCalls, pathCalls, statCalls, socketCalls, mappingCalls,
}

// calls has the rows of all tables, by the numbers of their system calls.
var calls = func() (all [wire.SysControl + 1]row) {
	for _, t := range tables {
		for trap, r := range t {
			all[trap] = r
		}
	}
	return all
}()

// call does a system call, and returns its result.
func (p *instance) call(trap uint64, a args) (r int64) {
	defer func() {
		switch failure := recover().(type) {
		case nil:
		case failedCall:
			r = -int64(failure)
		case blockedCall:
			r, p.child.Next = int64(failure), wire.DoAgain
		default:
			panic(failure)
		}
		if p.child.Next == wire.DoAgain {
			p.blocked = append(p.blocked, p.current)
		}
	}()
	p.current, p.child.Next = p.resumeCall(trap), wire.DoReturn
	if trap >= uint64(len(calls)) || calls[trap].handler == nil {
		return p.lacks("", unix.ENOSYS)
	}
	return calls[trap].handler(p, a)
}

// errno has the two types for the errors of Linux.
type errno interface{ machine.Errno | unix.Errno }

type failedCall int64

// check ends the system call if there is an error. Nearly each argument can be wrong, so returning these
// errors would hide what the calls do.
func check[E errno](e E) {
	if e != 0 {
		panic(failedCall(e))
	}
}

// require is check for a condition.
func require(ok bool, otherwise unix.Errno) {
	if !ok {
		check(otherwise)
	}
}

func status[E errno](e E) int64 { return -int64(e) }

func result[N int | int32 | int64](n N, e machine.Errno) int64 {
	if e != 0 {
		return status(e)
	}
	return int64(n)
}

// errorOf returns the error in the result of a real system call, or nil.
func errorOf(r int64) error {
	if r < 0 {
		return unix.Errno(-r)
	}
	return nil
}

// always returns a handler with a fixed result.
func always(r int64) handler { return func(*instance, args) int64 { return r } }

// kinds is wire.Header.Kinds.
var kinds = func() (all [512]uint8) {
	for name, traps := range map[string][]int{
		"sync":     {unix.SYS_FSYNC, unix.SYS_FDATASYNC, unix.SYS_MSYNC, unix.SYS_SYNC, unix.SYS_SYNCFS},
		"open":     {unix.SYS_OPENAT, unix.SYS_OPEN},
		"write":    {unix.SYS_WRITE, unix.SYS_PWRITE64, unix.SYS_PWRITEV},
		"truncate": {unix.SYS_FTRUNCATE, unix.SYS_TRUNCATE, unix.SYS_FALLOCATE},
		"rename":   {unix.SYS_RENAMEAT, unix.SYS_RENAMEAT2, unix.SYS_RENAME},
		"remove":   {unix.SYS_UNLINKAT, unix.SYS_UNLINK, unix.SYS_RMDIR},
		"mkdir":    {unix.SYS_MKDIRAT, unix.SYS_MKDIR},
		"link":     {unix.SYS_LINKAT, unix.SYS_SYMLINKAT, unix.SYS_LINK, unix.SYS_SYMLINK},
		"chmod":    {unix.SYS_FCHMOD, unix.SYS_FCHMODAT, unix.SYS_CHMOD},
	} {
		for _, trap := range traps {
			all[trap] = uint8(slices.Index(machine.StallCalls, name)) | wire.KindSwitches
		}
	}
	for _, trap := range []int{
		unix.SYS_READ, unix.SYS_PREAD64, unix.SYS_RECVFROM, unix.SYS_RECVMSG, unix.SYS_RECVMMSG, unix.SYS_ACCEPT4,
		unix.SYS_WRITEV, unix.SYS_SENDTO, unix.SYS_SENDMSG, unix.SYS_SENDMMSG, unix.SYS_NEWFSTATAT,
		unix.SYS_POLL, unix.SYS_PPOLL,
	} {
		all[trap] = wire.KindSwitches
	}
	// How often an allocator makes these calls depends on the addresses that it gets.
	for _, trap := range []int{unix.SYS_MMAP, unix.SYS_MUNMAP, unix.SYS_MPROTECT, unix.SYS_MREMAP, unix.SYS_MADVISE} {
		all[trap] = wire.KindFree
	}
	return all
}()
