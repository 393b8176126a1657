//go:build linux && amd64

// A slot is a range of addresses in which a simulated program runs inside this process, the host.
// This file prepares the host for that: it intercepts the system calls that come from a slot, and
// the signals that arrive while such a program runs.

package slot

import (
	"os"
	"runtime"
	"slices"
	"sync"
	"unsafe"

	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/sim/native/seccomp"
)

// Prepare changes this process so that it can have slots, and reports whether it can. Call it before any
// thread installs a seccomp filter of its own, because Linux then refuses a filter for all threads.
var Prepare = sync.OnceValue(func() bool { return canSetFS() && openPageMap() && installSeccompFilter() })

// canSetFS reports whether the processor and the kernel allow the instruction WRFSBASE. It sets the
// register FS, which points to thread-local storage, and so must change at each switch to a guest.
func canSetFS() bool {
	const capabilities, fsgsbase = 26, 2 // AT_HWCAP2 and HWCAP2_FSGSBASE
	vector, _ := unix.Auxv()
	return slices.ContainsFunc(vector, func(entry [2]uintptr) bool { return entry[0] == capabilities && entry[1]&fsgsbase != 0 })
}

// pageMapFile is /proc/self/pagemap. It tells which pages of a slot are in memory or in swap, and
// so must be saved or cleared. mincore would miss the swapped ones.
var pageMapFile *os.File

// openPageMap opens pageMapFile, and reports whether it works. A sandbox may only imitate the file.
func openPageMap() bool {
	var err error
	if pageMapFile, err = os.Open("/proc/self/pagemap"); err != nil {
		return false
	}
	// The page with that variable has just been written, so the file must show it.
	at := uint64(uintptr(unsafe.Pointer(&pageMapFile))) &^ (pageSize - 1)
	found := false
	written := addrRanges{{at: at, end: at + pageSize}}
	err = new(slot).eachPage(written, func(uint64) { found = true })
	return err == nil && found
}

// installSeccompFilter turns the instruction SYSCALL in any slot into SIGSYS, on all threads.
func installSeccompFilter() bool {
	// The filter compares the caller's address with each block of 2^40 bytes that has slots.
	const blockBits = 40
	const blockMask = ^uint32(1<<(blockBits-32) - 1) // for the upper half of an address
	const vsyscallUpper = ^uint32(0)                 // the upper half of the vsyscall page's address
	var blocks []uint32
	for at := uint64(firstAt); at < firstAt+slotCount*slotSize; at += 1 << blockBits {
		blocks = append(blocks, uint32(at>>32))
	}
	f := slices.Concat(
		seccomp.IfBits(seccomp.PC.Upper(), blockMask, blocks, seccomp.Trap),
		// Calls through the legacy vsyscall page would read the real clock. Without a tracer, Trace
		// makes them fail with ENOSYS. Children inherit this filter, and Trap would override their
		// tracer.
		seccomp.If(seccomp.PC.Upper(), vsyscallUpper, seccomp.Trace),
		seccomp.Allow)
	program := unix.SockFprog{Len: uint16(len(f)), Filter: &f[0]}

	runtime.LockOSThread() // both calls must come from one thread
	defer runtime.UnlockOSThread()
	_ = unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) // without it, the next call fails
	const flags = unix.SECCOMP_FILTER_FLAG_TSYNC | unix.SECCOMP_FILTER_FLAG_SPEC_ALLOW
	failedThread, _, errno := unix.RawSyscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, flags, uintptr(unsafe.Pointer(&program)))
	return errno == 0 && failedThread == 0
}

// signalAction is struct sigaction, as the kernel has it.
type signalAction struct{ handler, flags, restorer, mask uint64 }

// hostHandlers has the handlers that onSignal has replaced, by signal. An entry is set before onSignal
// can need it.
var hostHandlers [65]uint64

// wrapHandlers installs onSignal, which is in assembly, in front of each signal handler of the
// host. It is called for each simulation, because os/signal installs some of Go's handlers late. It
// does not wrap a handler that C code installs later, because that may call onSignal itself.
func wrapHandlers() {
	const ignore, withInfo = 1, 4 // SIG_IGN and SA_SIGINFO
	const sigsetSize = 8
	for signal := uintptr(1); signal < uintptr(len(hostHandlers)); signal++ {
		var a signalAction
		_, _, _ = unix.RawSyscall6(unix.SYS_RT_SIGACTION, signal, 0, uintptr(unsafe.Pointer(&a)), sigsetSize, 0, 0)
		known := hostHandlers[signal]
		hasHandler := a.handler > ignore                // neither SIG_DFL nor SIG_IGN
		wasReplaced := known != 0 && known != a.handler // by onSignal, or by C code
		if hasHandler && !wasReplaced {
			hostHandlers[signal] = a.handler
			a.handler = code.onSignal // the variable code has the addresses of the assembly functions
			a.flags |= withInfo
			_, _, _ = unix.RawSyscall6(unix.SYS_RT_SIGACTION, signal, uintptr(unsafe.Pointer(&a)), 0, sigsetSize, 0, 0)
		}
	}
}
