//go:build linux && amd64

package slot

import (
	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/sim/native"
)

// A guest is a simulated Go program. It runs either as a child process, or in a "slot", a range of
// addresses inside this process. As a process, it sends a few system calls to the real kernel,
// mainly for memory and signals. This file emulates these for a guest in a slot. It must answer
// exactly those that guestFilter in package rebuilt allows, or the two would have different runs.
//
// After the program itself, a slot has three areas: the memory of Go's runtime from runtimeOffset
// (with its heap from heapOffset), the program's own anonymous mappings from mappingsOffset, and
// mapped files from filesOffset. For what a slot cannot emulate, requireProcess ends the guest, and
// the run must be repeated with processes.

// kernelState is what a kernel would know about the guest. Its slices never change in place, so an
// assignment copies it.
type kernelState struct {
	// used has the program's variables, and the memory that the runtime has asked for. Invariant:
	// all other memory below mappingsOffset is zero or constant. Snapshots (snapshot.go) skip it,
	// so the runtime would otherwise find old data in new memory.
	used addrRanges
	next uint64 // the first address after runtimeOffset that was never handed out
	// mappings equals the real mappings from mappingsOffset to filesOffset. Otherwise a snapshot would miss one.
	mappings addrRanges

	actions     [32]signalAction
	signalStack addrRange
	begun       bool // its runtime has started; a process would now have its seccomp filter
}

// emulateSyscall handles a SYSCALL instruction of the guest. handled is false if the call is for
// the simulated machine.
func (g *Guest) emulateSyscall(trap uint64, a args) (result int64, handled bool) {
	s := g.slot
	switch trap {
	case unix.SYS_MMAP:
		at, size, protection, flags := a[0], native.WholePages(a[1]), a[2], a[3]
		if flags&(unix.MAP_ANONYMOUS|unix.MAP_SHARED) != unix.MAP_ANONYMOUS {
			return 0, false
		}
		if protection&unix.PROT_EXEC != 0 || s.rangeOf(mappingsOffset, filesOffset).contains(at, 0) { // not the runtime
			return g.RealSyscall(trap, a), true
		}
		return g.mapForRuntime(at, size, protection), true
	case unix.SYS_MUNMAP, unix.SYS_MPROTECT, unix.SYS_MREMAP, unix.SYS_MADVISE:
		if at := a[0]; s.rangeOf(filesOffset, slotSize).contains(at, 0) {
			return 0, false
		}
		return g.RealSyscall(trap, a), true
	case unix.SYS_RT_SIGACTION:
		if signal := a[0]; s.begun && signal == uint64(unix.SIGSEGV) { // the simulator uses SIGSEGV for mapped files
			return 0, false
		}
		return g.sigaction(a), true
	case unix.SYS_SIGALTSTACK:
		var stack struct{ at, _, size uint64 }
		stackAt := a[0]
		errno := g.ReadMemory(stackAt, native.BytesOf(&stack))
		if errno == 0 && s.rangeOf(runtimeOffset, mappingsOffset).contains(stack.at, stack.size) {
			s.signalStack = addrRange{at: stack.at, end: stack.at + stack.size}
		}
		return 0, true
	case unix.SYS_EXIT_GROUP:
		exitCode := uint8(a[0])
		g.end(unix.WaitStatus(exitCode) << 8)
		return 0, true
	case unix.SYS_RT_SIGPROCMASK, unix.SYS_NANOSLEEP, unix.SYS_FUTEX, unix.SYS_SCHED_YIELD, unix.SYS_BRK:
		return 0, true
	}
	if s.begun {
		return 0, false
	}
	return s.callAtStart(trap, a), true
}

// callAtStart answers the other calls with which the runtime starts.
func (s *slot) callAtStart(trap uint64, a args) int64 {
	switch fsBase := a[1]; {
	case trap == unix.SYS_ARCH_PRCTL && s.rangeOf(0, slotSize).contains(fsBase, 0):
		s.control().fs = fsBase
		return 0
	case trap == unix.SYS_GETTID, trap == unix.SYS_FCNTL, trap == unix.SYS_CLOSE:
		return 0
	}
	return native.Status(unix.ENOSYS)
}

// mapForRuntime is mmap for Go's runtime. Its memory is already mapped, writable and zero, so this
// only records the range as used.
func (g *Guest) mapForRuntime(at, size, protection uint64) int64 {
	s := g.slot
	if at == 0 && s.rangeOf(runtimeOffset, heapOffset).contains(s.next, size) {
		at, s.next = s.next, s.next+size
	}
	if !s.rangeOf(runtimeOffset, mappingsOffset).contains(at, size) {
		return g.requireProcess()
	}
	if protection != unix.PROT_NONE {
		s.used = s.used.with(addrRange{at: at, end: at + size})
	}
	return int64(at)
}

func (g *Guest) sigaction(a args) int64 {
	signal, from, to := a[0], a[1], a[2]
	if signal >= uint64(len(g.slot.actions)) {
		return 0 // a guest never gets such a signal
	}
	old, errno := g.slot.actions[signal], unix.Errno(0)
	if from != 0 {
		errno = g.ReadMemory(from, native.BytesOf(&g.slot.actions[signal]))
	}
	if to != 0 && errno == 0 {
		errno = g.WriteMemory(to, native.BytesOf(&old))
	}
	return native.Status(errno)
}

// RealSyscall implements native.Guest, for the calls that manage memory and for rt_sigaction.
// Despite its name, it emulates most of them; realCall reaches the kernel.
func (g *Guest) RealSyscall(trap uint64, a args) int64 {
	s, at, size, mmapFlags := g.slot, a[0], native.WholePages(a[1]), a[3]
	switch {
	case g.ended || s.filesOwner != g: // unless g has ended, it maps its files again after Activate
		return native.Status(unix.ESRCH)
	case trap == unix.SYS_RT_SIGACTION:
		return g.sigaction(a)
	case trap == unix.SYS_MMAP && mmapFlags&unix.MAP_ANONYMOUS != 0:
		return g.mapAnonymous(a)
	case at%pageSize != 0:
		return native.Status(unix.EINVAL)
	case s.rangeOf(filesOffset, slotSize).contains(at, size):
		return g.changeFiles(trap, a)
	case s.rangeOf(mappingsOffset, filesOffset).contains(at, size):
		return g.changeMapping(trap, a)
	case s.rangeOf(runtimeOffset, mappingsOffset).contains(at, size):
		return g.changeRuntimeMemory(trap, a)
	case s.rangeOf(0, slotSize).contains(at, 0), trap == unix.SYS_MMAP: // such as the program's code, or a file that does not fit
		return g.requireProcess()
	case trap == unix.SYS_MUNMAP:
		return 0
	case trap == unix.SYS_MREMAP:
		return native.Status(unix.EFAULT)
	}
	return native.Status(unix.ENOMEM) // the guest has nothing there
}

// changeFiles makes a real call, on behalf of package native, in the range for mapped files.
func (g *Guest) changeFiles(trap uint64, a args) int64 {
	switch trap {
	case unix.SYS_MREMAP: // package native passes it on only if no file is there
		return native.Status(unix.EFAULT)
	case unix.SYS_MMAP:
		a[4] = uint64(g.owner.Shared.FD) // replace the descriptor with the host's
		g.hasFiles = true
	}
	return realCall(trap, a)
}

// changeRuntimeMemory handles munmap, madvise and the like in the memory of Go's runtime. That must
// stay mapped and writable, so munmap only frees the pages.
func (g *Guest) changeRuntimeMemory(trap uint64, a args) int64 {
	at, size, advice := a[0], a[1], a[2]
	freesPages := advice == unix.MADV_DONTNEED || advice == unix.MADV_FREE
	choosesPageSize := advice == unix.MADV_HUGEPAGE || advice == unix.MADV_NOHUGEPAGE
	switch {
	case trap == unix.SYS_MPROTECT, trap == unix.SYS_MREMAP:
		return g.requireProcess()
	case trap == unix.SYS_MUNMAP, trap == unix.SYS_MADVISE && freesPages:
		return realCall(unix.SYS_MADVISE, args{at, size, unix.MADV_DONTNEED})
	case trap == unix.SYS_MADVISE && choosesPageSize:
		return realCall(trap, a)
	}
	return 0
}

// mapAnonymous is mmap for the program itself.
func (g *Guest) mapAnonymous(a args) int64 {
	s := g.slot
	at, size, protection, flags := a[0], native.WholePages(a[1]), a[2], a[3]
	area := s.rangeOf(mappingsOffset, filesOffset)
	if flags&(unix.MAP_FIXED|unix.MAP_FIXED_NOREPLACE) == 0 {
		at, flags = s.mappings.findGap(area, size), flags|unix.MAP_FIXED_NOREPLACE
	}
	if !area.contains(at, size) || flags&(unix.MAP_GROWSDOWN|unix.MAP_32BIT|unix.MAP_HUGETLB) != 0 {
		return g.requireProcess()
	}
	r := realCall(unix.SYS_MMAP, args{at, a[1], protection, flags, a[4], a[5]})
	if r >= 0 {
		s.mappings = s.mappings.with(addrRange{at: at, end: at + size, protection: protection})
	}
	return r
}

// changeMapping handles munmap, mprotect and the like for a mapping from mapAnonymous.
func (g *Guest) changeMapping(trap uint64, a args) int64 {
	at, size, protection := a[0], native.WholePages(a[1]), a[2]
	s, r := g.slot, addrRange{at: at, end: at + size, protection: protection}
	switch trap {
	case unix.SYS_MREMAP:
		return g.requireProcess()
	case unix.SYS_MPROTECT:
		mappedBytes := s.mappings.size() - s.mappings.without(r).size()
		if mappedBytes < r.size() {
			return native.Status(unix.ENOMEM) // the range has a hole; Linux would still change a part
		}
	}
	result := realCall(trap, a)
	if result == 0 && trap == unix.SYS_MUNMAP {
		s.mappings = s.mappings.without(r)
	} else if result == 0 && trap == unix.SYS_MPROTECT {
		s.mappings = s.mappings.with(r)
	}
	return result
}
