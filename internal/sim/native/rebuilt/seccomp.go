//go:build linux && amd64

package rebuilt

import (
	"fmt"
	"slices"
	"unsafe"

	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/sim/native"
	"peerlab.example/peerlab/internal/sim/native/seccomp"
	"peerlab.example/peerlab/internal/sim/native/slot"
	"peerlab.example/peerlab/internal/sim/native/wire"
)

// Two seccomp filters keep a simulated Go program (a guest) from the real files and network. Its
// process inherits loaderFilter, and installs the stricter guestFilter before it initializes its
// packages.

// inProgram applies filters only to calls from the executable's own code. Unlike shared libraries,
// that is in the lowest 4 GiB.
func inProgram(then ...seccomp.Filter) seccomp.Filter {
	return seccomp.If(seccomp.PC.Upper(), 0, then...)
}

// loaderFilter covers the time before Go's runtime starts. The dynamic loader must read real files, but
// the constructors of C libraries must not change any, open a socket, or start a thread.
func loaderFilter() seccomp.Filter {
	const changes = unix.O_ACCMODE | unix.O_CREAT | unix.O_TRUNC
	return slices.Concat(
		inProgram(seccomp.OnCalls(seccomp.Allow, unix.SYS_OPEN)), // see childProcess.copyOf, whose fork reopens its pipes
		seccomp.OnCalls(seccomp.IfBits(seccomp.Arg(1), changes, []uint32{0}, seccomp.Allow), unix.SYS_OPEN),
		seccomp.OnCalls(seccomp.IfBits(seccomp.Arg(2), changes, []uint32{0}, seccomp.Allow), unix.SYS_OPENAT),
		seccomp.OnCalls(seccomp.Refuse, unix.SYS_OPEN, unix.SYS_OPENAT, unix.SYS_OPENAT2, unix.SYS_CREAT, unix.SYS_TRUNCATE,
			unix.SYS_UNLINK, unix.SYS_UNLINKAT, unix.SYS_RMDIR, unix.SYS_MKDIR, unix.SYS_MKDIRAT, unix.SYS_MKNODAT,
			unix.SYS_RENAME, unix.SYS_RENAMEAT, unix.SYS_RENAMEAT2, unix.SYS_LINK, unix.SYS_LINKAT,
			unix.SYS_SYMLINK, unix.SYS_SYMLINKAT, unix.SYS_CHMOD, unix.SYS_FCHMOD, unix.SYS_FCHMODAT, unix.SYS_FCHMODAT2,
			unix.SYS_CHOWN, unix.SYS_LCHOWN, unix.SYS_FCHOWN, unix.SYS_FCHOWNAT, unix.SYS_UTIMENSAT,
			unix.SYS_SOCKET, unix.SYS_IO_URING_SETUP, unix.SYS_CLONE3),
		seccomp.OnCalls(seccomp.IfBits(seccomp.Arg(0), unix.CLONE_THREAD, []uint32{unix.CLONE_THREAD}, seccomp.Refuse), unix.SYS_CLONE),
		seccomp.Allow)
}

// guestFilter lets a guest manage its anonymous memory and its signals. It turns other calls into
// SIGSYS, whose handler passes them to the simulator. trusted is the address of the one function
// whose calls all reach the real kernel. filesAt is where simulated files are mapped.
//
// Package slot, which runs guests without a process, must emulate the calls that this allows.
func guestFilter(trusted uint32, filesAt uint64) seccomp.Filter {
	const alignment = 32 // the trusted function makes its call within its first 32 bytes
	const kinds = unix.MAP_ANONYMOUS | unix.MAP_SHARED
	// These test the first argument, an address, against both ranges that can hold mapped files: the
	// one at filesAt, and a larger one after the header, for files that do not fit into the first.
	inMappedFile := slices.Concat(
		seccomp.IfWithin(filesAt, slot.FilesSize, seccomp.Trap), seccomp.IfWithin(wire.HeaderAt, native.RegionsSize, seccomp.Trap))
	return seccomp.Only64Bit(
		inProgram(
			seccomp.IfBits(seccomp.PC, ^uint32(alignment-1), []uint32{trusted}, seccomp.Allow),
			// Only the executable may make these calls for real. A C library could block SIGSYS.
			seccomp.OnCalls(seccomp.Allow, unix.SYS_RT_SIGPROCMASK, unix.SYS_NANOSLEEP, unix.SYS_FUTEX)),
		seccomp.OnCalls(seccomp.IfBits(seccomp.Arg(3), kinds, []uint32{unix.MAP_ANONYMOUS}, seccomp.Allow), unix.SYS_MMAP),
		seccomp.OnCalls(slices.Concat(inMappedFile, seccomp.Allow), unix.SYS_MUNMAP, unix.SYS_MPROTECT, unix.SYS_MREMAP, unix.SYS_MADVISE),
		// The simulator must learn of a handler for SIGSEGV, because it uses page faults to detect
		// writes to mapped files.
		seccomp.OnCalls(seccomp.If(seccomp.Arg(0), uint32(unix.SIGSEGV), seccomp.Trap), unix.SYS_RT_SIGACTION),
		seccomp.OnCalls(seccomp.Allow, unix.SYS_BRK, unix.SYS_SCHED_YIELD, unix.SYS_EXIT_GROUP,
			unix.SYS_RT_SIGACTION, unix.SYS_RT_SIGRETURN, unix.SYS_SIGALTSTACK, unix.SYS_RESTART_SYSCALL),
		seccomp.Trap)
}

// restrictThread prepares the calling thread for starting guests.
func restrictThread() error {
	const fixedAddresses = 0x40000 // ADDR_NO_RANDOMIZE; only C needs it, and containers may forbid it
	_, _, _ = unix.RawSyscall(unix.SYS_PERSONALITY, fixedAddresses, 0, 0)
	if err := unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); err != nil {
		return fmt.Errorf("prctl: %w", err)
	}
	f := loaderFilter()
	program := unix.SockFprog{Len: uint16(len(f)), Filter: &f[0]}
	_, _, errno := unix.RawSyscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, 0, uintptr(unsafe.Pointer(&program)))
	if errno != 0 {
		return fmt.Errorf("install a seccomp filter: %w", errno)
	}
	return nil
}

// installFilter makes the guest install guestFilter. It passes the filter in wire.Header.Text.
func (c *childProcess) installFilter(trusted uint64) error {
	const at = wire.HeaderAt + uint64(unsafe.Offsetof(c.header.Text))
	f := append(c.debugFilter(), guestFilter(uint32(trusted), c.header.FilesAt)...)
	program := [2]uint64{uint64(len(f)), at + unix.SizeofSockFprog} // struct sock_fprog; the filter follows it
	// The appends write into the shared header in place, where the guest reads the result.
	text := append(c.header.Text[:0], native.BytesOf(&program)...)
	for i := range f {
		text = append(text, native.BytesOf(&f[i])...)
	}
	c.confined.Store(true)
	return native.ErrorOf(c.RealSyscall(unix.SYS_SECCOMP, args{unix.SECCOMP_SET_MODE_FILTER, 0, at}))
}
