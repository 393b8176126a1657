//go:build linux && amd64

package slot

import (
	"runtime/debug"
	"slices"
	"sync/atomic"

	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/sim/machine"
	"peerlab.example/peerlab/internal/sim/native"
	"peerlab.example/peerlab/internal/sim/native/wire"
)

// Guest is a simulated Go program that runs in a slot, a range of addresses inside this process
// (the host). The two take turns on one thread. Guest implements native.Guest.
//
// When the simulation is copied, the copies of a guest share its slot. They also share the memory
// there until one of them runs. From then on, Activate swaps their memory in and out. See slot.go
// for the layout of a slot.
type Guest struct {
	slot  *slot
	owner Owner
	saved *snapshot // its memory while that is not in the slot, or else nil

	hasFiles      bool // whether it has ever mapped a file
	ended         bool
	status        unix.WaitStatus
	residentBytes int64 // the memory that checkMemory has last counted

	// Other goroutines only leave requests here, which Turn serves. Otherwise they could read the
	// memory of a guest while a copy replaces it.
	allowed    atomic.Pointer[machine.MemoryLimits]
	wantsStack atomic.Bool
	stack      atomic.Pointer[string]
}

// Owner is the simulated process of a guest.
type Owner struct {
	Shared *native.SharedFile
	// GiveUp is called if the guest does something that works only in a process. The guest has then ended.
	GiveUp func()
}

// Request describes a new guest.
type Request struct {
	File      string
	Args, Env []string
	Seat      int // the index of its slot
	Lineage   any // identifies a simulation together with its copies
	Owner     Owner
}

// NewGuest returns a guest whose first turn starts the program, or nil if it cannot run in a slot.
func NewGuest(r Request) *Guest {
	if !Prepare() { // this computer cannot run slots
		return nil
	}
	s := acquireSlot(r.Seat, r.Lineage)
	if s == nil {
		return nil
	}
	// The slot can load another program only if no copy of the simulation has a guest in it.
	if !s.hasProgram(r.File) && (s.users > 1 || s.load(r.File) != nil) {
		s.release()
		return nil
	}
	g := &Guest{slot: s, owner: r.Owner, saved: s.initialSnapshot}
	if _, err := g.Activate(); err != nil || s.pushArguments(r.Args, r.Env) != nil {
		g.Close()
		return nil
	}
	return g
}

// Copy returns a copy of a guest that waits. It costs nothing until one of the two runs.
func (g *Guest) Copy(owner Owner) *Guest {
	s := g.slot
	c := &Guest{slot: s, owner: owner, saved: g.saved}
	if c.saved == nil {
		s.residents = append(s.residents, c)
	}
	pool.Lock()
	defer pool.Unlock()
	s.users++
	return c
}

// Close gives the slot back.
func (g *Guest) Close() {
	s := g.slot
	s.residents = slices.DeleteFunc(s.residents, func(other *Guest) bool { return other == g })
	if s.filesOwner == g {
		s.unmapFiles()
	}
	g.ended, g.saved = true, nil
	s.release()
}

// Header returns the shared memory through which the guest makes system calls. It is that of g only
// after g.Activate.
func (g *Guest) Header() *wire.Header { return g.slot.header() }

// Turn lets the guest run until its next system call. It returns false if the guest has ended.
func (g *Guest) Turn() bool {
	s, c := g.slot, g.slot.control()
	for g.checkMemory(); !g.ended; g.checkMemory() {
		c.frameSize = 0       // a signal sets it to the size of its frame
		enter(c)              // runs the guest until it stops
		if c.frameSize == 0 { // no signal has stopped it, so it has made a call
			s.begun = s.begun || s.header().Trap == wire.SysBegin
			return true
		}
		g.handleSignal(s.caughtFrame())
	}
	return false
}

// handleSignal handles a signal that has stopped the guest. It emulates a trapped system call if it
// can, and passes other faults to the guest's own handler. A signal for the host only serves to
// sample the stack.
func (g *Guest) handleSignal(f *signalFrame) {
	s := g.slot
	if !f.isFault() {
		g.sampleStack(f)
		return
	}
	if f.info.signal == int32(unix.SIGSYS) {
		result, handled := native.Status(unix.ENOSYS), true // for a 32-bit call, as in seccomp.Only64Bit
		if f.info.arch == unix.AUDIT_ARCH_X86_64 {
			result, handled = g.emulateSyscall(f.ax, args{f.di, f.si, f.dx, f.r10, f.r8, f.r9})
		}
		if handled {
			f.ax = uint64(result)
			return
		}
	}
	if !s.deliver(f, f.info.signal) {
		g.end(unix.WaitStatus(f.info.signal))
	}
}

func (g *Guest) end(status unix.WaitStatus) {
	if !g.ended {
		g.ended, g.status = true, status
	}
}

// requireProcess ends a guest that has done something which works only in a real process. It
// returns the result for the current system call.
func (g *Guest) requireProcess() int64 {
	g.Reap()
	g.owner.GiveUp()
	return native.Status(unix.ESRCH)
}

// Reap kills the guest unless it has exited, and returns its status.
func (g *Guest) Reap() unix.WaitStatus {
	g.end(unix.WaitStatus(unix.SIGKILL))
	return g.status
}

// Stack returns the latest sample of the guest's stack, or "", and requests a new one. Any
// goroutine may call it.
func (g *Guest) Stack() string {
	g.wantsStack.Store(true)
	if text := g.stack.Load(); text != nil {
		return *text
	}
	return ""
}

// sampleStack is called when a signal of the host has interrupted the guest. Go's scheduler sends
// one to each goroutine that has run for 10 ms. It collects the stack trace that the guest has
// written, and, on request, signals the guest to write another.
func (g *Guest) sampleStack(f *signalFrame) {
	s := g.slot
	if !s.begun || s.signalStack.contains(f.sp, 0) {
		return
	}
	if text := &s.header().Stack; text[0] != 0 {
		g.stack.Store(new(unix.ByteSliceToString(text[:])))
		text[0] = 0
	}
	if g.wantsStack.Swap(false) {
		s.deliver(f, wire.StackSignal)
	}
}

// CheckMemory requests that the guest is measured soon, and killed if it exceeds its limit. Any
// goroutine may call it.
func (g *Guest) CheckMemory(allowed machine.MemoryLimits) { g.allowed.Store(&allowed) }

// checkMemory serves a pending request of CheckMemory. It counts the guest's touched pages, and its
// mapped files beyond allowed.Mapped.
func (g *Guest) checkMemory() {
	if g.allowed.Load() == nil || g.ended {
		return
	}
	s, allowed := g.slot, g.allowed.Swap(nil)
	var files unix.Stat_t
	_ = unix.Fstat(g.owner.Shared.FD, &files) // after an error, the figure is only too low
	g.residentBytes = max(0, files.Blocks*512-allowed.Mapped)
	_ = s.eachPage(slices.Concat(s.used, s.mappings), func(uint64) { g.residentBytes += pageSize })
	if g.residentBytes > allowed.Memory {
		g.Reap()
	}
}

// Resident implements native.Guest.
func (g *Guest) Resident() int64 { return g.residentBytes }

// ReadMemory implements native.Guest.
func (g *Guest) ReadMemory(at uint64, b []byte) unix.Errno {
	return g.access(at, len(b), func(there []byte) { copy(b, there) })
}

// WriteMemory implements native.Guest.
func (g *Guest) WriteMemory(at uint64, b []byte) unix.Errno {
	return g.access(at, len(b), func(there []byte) { copy(there, b) })
}

// access calls use with memory of the guest, and turns a fault into EFAULT.
func (g *Guest) access(at uint64, size int, use func([]byte)) (errno unix.Errno) {
	if size == 0 {
		return 0
	}
	if !g.owns(at, uint64(size)) {
		return unix.EFAULT
	}
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		if recover() != nil {
			errno = unix.EFAULT
		}
	}()
	use(memoryAt(at, uint64(size)))
	return 0
}

// owns reports whether the host may access a range for the guest. That excludes the runtime's
// unused memory, since a write there would not be undone for the next guest.
func (g *Guest) owns(at, size uint64) bool {
	s := g.slot
	return slices.ContainsFunc(s.used, func(r addrRange) bool { return r.contains(at, size) }) ||
		s.constants.contains(at, size) || s.rangeOf(mappingsOffset, slotSize).contains(at, size)
}
