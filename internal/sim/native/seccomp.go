//go:build linux && amd64

package native

import (
	"fmt"
	"slices"
	"unsafe"

	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/sim/native/wire"
)

// A guest has two seccomp filters. It inherits loaderFilter, and installs guestFilter before it
// initializes its packages. They protect against mistakes, and not against an attacker.

type filter = []unix.SockFilter

// The fields of struct seccomp_data. The upper half of a field of 64 bits follows the lower one.
const callField, archField, pcField, argFields, upper = 0, 4, 8, 16, 4

var (
	allow  = filter{{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ALLOW}}
	toHost = filter{{Code: unix.BPF_RET, K: unix.SECCOMP_RET_TRAP}}
	refuse = filter{{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ERRNO | uint32(unix.ENOSYS)}}
)

// ifBits runs filters if some bits of a field have one of the values.
func ifBits(field, mask uint32, values []uint32, then ...filter) filter {
	f := filter{{Code: unix.BPF_LD | unix.BPF_ABS, K: field}, {Code: unix.BPF_ALU | unix.BPF_AND, K: mask}}
	for i, v := range values {
		f = append(f, unix.SockFilter{Code: unix.BPF_JMP | unix.BPF_JEQ, K: v, Jt: uint8(len(values) - 1 - i)})
	}
	body := slices.Concat(then...)
	f[len(f)-1].Jf = uint8(len(body))
	return append(f, body...)
}

func ifField(field, value uint32, then ...filter) filter {
	return ifBits(field, ^uint32(0), []uint32{value}, then...)
}

func onCalls(then filter, calls ...uint32) filter { return ifBits(callField, ^uint32(0), calls, then) }

// inProgram runs filters for the code of the executable, which unlike shared libraries has low addresses.
func inProgram(then ...filter) filter { return ifField(pcField+upper, 0, then...) }

// loaderFilter covers the time before Go's runtime starts. The dynamic loader must read real files, but
// the constructors of C libraries must not change any, or open a socket.
func loaderFilter() filter {
	const changes = unix.O_ACCMODE | unix.O_CREAT | unix.O_TRUNC
	return slices.Concat(
		inProgram(onCalls(allow, unix.SYS_OPEN)), // for wire.DoFork
		onCalls(ifBits(argFields+8, changes, []uint32{0}, allow), unix.SYS_OPEN),
		onCalls(ifBits(argFields+16, changes, []uint32{0}, allow), unix.SYS_OPENAT),
		onCalls(refuse, unix.SYS_OPEN, unix.SYS_OPENAT, unix.SYS_OPENAT2, unix.SYS_CREAT, unix.SYS_TRUNCATE,
			unix.SYS_UNLINK, unix.SYS_UNLINKAT, unix.SYS_RMDIR, unix.SYS_MKDIR, unix.SYS_MKDIRAT, unix.SYS_MKNODAT,
			unix.SYS_RENAME, unix.SYS_RENAMEAT, unix.SYS_RENAMEAT2, unix.SYS_LINK, unix.SYS_LINKAT,
			unix.SYS_SYMLINK, unix.SYS_SYMLINKAT, unix.SYS_CHMOD, unix.SYS_FCHMOD, unix.SYS_FCHMODAT, unix.SYS_FCHMODAT2,
			unix.SYS_CHOWN, unix.SYS_LCHOWN, unix.SYS_FCHOWN, unix.SYS_FCHOWNAT, unix.SYS_UTIMENSAT,
			unix.SYS_SOCKET, unix.SYS_IO_URING_SETUP, unix.SYS_CLONE3),
		onCalls(ifBits(argFields, unix.CLONE_THREAD, []uint32{unix.CLONE_THREAD}, refuse), unix.SYS_CLONE),
		allow)
}

// guestFilter lets a guest manage its memory and its signals, and turns its other calls into SIGSYS.
// Only the function at the address trusted can make any call.
func guestFilter(trusted uint32) filter {
	const alignment = 32 // of functions; that one makes its call within so many bytes
	const kinds = unix.MAP_ANONYMOUS | unix.MAP_SHARED
	inMappedFile := ifBits(argFields+upper, ^uint32(regionsSize>>32-1), []uint32{wire.HeaderAt >> 32}, toHost)
	return append(ifField(archField, unix.AUDIT_ARCH_X86_64,
		inProgram(
			ifBits(pcField, ^uint32(alignment-1), []uint32{trusted}, allow),
			onCalls(allow, unix.SYS_RT_SIGPROCMASK, unix.SYS_NANOSLEEP, unix.SYS_FUTEX)), // C must not block SIGSYS
		onCalls(ifBits(argFields+24, kinds, []uint32{unix.MAP_ANONYMOUS}, allow), unix.SYS_MMAP),
		onCalls(slices.Concat(inMappedFile, allow), unix.SYS_MUNMAP, unix.SYS_MPROTECT, unix.SYS_MREMAP, unix.SYS_MADVISE),
		onCalls(ifField(argFields, uint32(unix.SIGSEGV), toHost), unix.SYS_RT_SIGACTION), // see preventFaults
		onCalls(allow, unix.SYS_BRK, unix.SYS_SCHED_YIELD, unix.SYS_EXIT_GROUP,
			unix.SYS_RT_SIGACTION, unix.SYS_RT_SIGRETURN, unix.SYS_SIGALTSTACK, unix.SYS_RESTART_SYSCALL),
		toHost), refuse...)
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

// confine lets a guest install guestFilter.
func (c *child) confine(trusted uint64) error {
	const at = wire.HeaderAt + uint64(unsafe.Offsetof(c.Header.Text))
	f := append(c.debugFilter(), guestFilter(uint32(trusted))...)
	text := append(c.Text[:0], bytesOf(&[2]uint64{uint64(len(f)), at + unix.SizeofSockFprog})...)
	for i := range f {
		text = append(text, bytesOf(&f[i])...)
	}
	c.confined.Store(true)
	return errorOf(c.kernel(unix.SYS_SECCOMP, args{unix.SECCOMP_SET_MODE_FILTER, 0, at}))
}
