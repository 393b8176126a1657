//go:build linux && amd64

package traced

import (
	"unsafe"

	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/sim/native"
)

// The signals of an unmodified program are simulated, and its real threads never get any. To run a
// handler, the simulator writes a signal frame onto the thread's stack and changes its registers,
// as Linux would. It also implements rt_sigreturn, which undoes that.

// signalStack is stack_t. Its size is 0 if a thread has none.
type signalStack struct {
	at    uint64
	flags uint32
	_     uint32
	size  uint64
}

// The values of signalStack.flags.
const stackInUse, stackDisabled = 1, 2

func (s signalStack) contains(at uint64) bool { return at > s.at && at-s.at <= s.size }

// signalFrame is struct rt_sigframe. The vector registers follow it.
type signalFrame struct {
	restorer uint64
	context  userContext
	info     signalInfo
}

// userContext is ucontext_t.
type userContext struct {
	_         [2]uint64 // flags, and a link to another context
	stack     signalStack
	regs      [18]uint64 // see savedRegs
	selectors uint64
	_         uint64 // the code of a fault
	trap      uint64
	_         uint64 // an old form of the mask
	address   uint64
	vectorsAt uint64
	_         [8]uint64
	mask      signalSet
}

// savedRegs returns pointers to the registers, in the order of struct sigcontext.
func savedRegs(r *unix.PtraceRegs) [18]*uint64 {
	return [...]*uint64{
		&r.R8, &r.R9, &r.R10, &r.R11, &r.R12, &r.R13, &r.R14, &r.R15,
		&r.Rdi, &r.Rsi, &r.Rbp, &r.Rbx, &r.Rdx, &r.Rax, &r.Rcx, &r.Rsp, &r.Rip, &r.Eflags,
	}
}

const (
	// maxVectorsSize is the size of the registers up to AVX-512. Those of AMX need a permission, which guests do not get.
	maxVectorsSize = 2696
	redZone        = 128 // below the stack pointer, where a function may have data
	maxFrameSize   = 3632
)

// pushFrame makes a thread enter the handler of a signal. later is the mask to restore when it
// returns.
func (t *thread) pushFrame(info signalInfo, later signalSet) {
	const pageFault, directionFlag = 14, 0x400
	a, r := t.actions[info.number], &t.regs
	top := r.Rsp - redZone
	if a.flags&saOnStack != 0 && t.altStack.size > 0 && !t.altStack.contains(r.Rsp) {
		top = t.altStack.at + t.altStack.size
	}
	vectors, errno := t.real.vectors(unix.PTRACE_GETREGSET, t.kernel.vectors[:])
	native.FailOn(errno)
	vectors = vectors[:min(len(vectors), maxVectorsSize)]

	f := signalFrame{restorer: a.restorer, info: info}
	f.context = userContext{stack: t.describeAltStack(), selectors: r.Cs, vectorsAt: (top - uint64(len(vectors))) &^ 63, mask: later}
	if info.code > 0 && info.number == int32(unix.SIGSEGV) {
		f.context.trap, f.context.address = pageFault, info.address()
	}
	for i, value := range savedRegs(r) {
		f.context.regs[i] = *value
	}
	at := (f.context.vectorsAt-uint64(unsafe.Sizeof(f)))&^15 - 8 // aligned as after a call
	t.Poke(f.context.vectorsAt, vectors)
	store(t, at, f)
	r.Rip, r.Rsp, r.Rax, r.Eflags = a.handler, at, 0, r.Eflags&^directionFlag
	r.Rdi, r.Rsi, r.Rdx = uint64(info.number), at+uint64(unsafe.Offsetof(f.info)), at+uint64(unsafe.Offsetof(f.context))
}

func (t *thread) sigreturn(args) int64 {
	if t.regs.Rsp == t.fault.contextAt() {
		t.fault = handledFault{}
	}
	if native.Try(t.popFrame) != 0 {
		t.dieOf(badFrame)
	}
	return int64(t.regs.Rax)
}

// popFrame restores the registers and the mask that pushFrame has saved.
func (t *thread) popFrame() {
	c := load[userContext](t, t.regs.Rsp)
	for i, value := range savedRegs(&t.regs) {
		*value = c.regs[i]
	}
	t.mask = c.mask &^ unblockable
	vectors, _ := t.real.vectors(unix.PTRACE_GETREGSET, t.kernel.vectors[:])
	t.Peek(c.vectorsAt, vectors[:min(len(vectors), maxVectorsSize)])
	_, errno := t.real.vectors(unix.PTRACE_SETREGSET, vectors)
	native.FailOn(errno)
}

// describeAltStack returns the thread's alternate signal stack, with the flags that sigaltstack
// reports.
func (t *thread) describeAltStack() signalStack {
	s := t.altStack
	if s.size == 0 {
		s.flags = stackDisabled
	} else if s.contains(t.regs.Rsp) {
		s.flags = stackInUse
	}
	return s
}

func (t *thread) sigaltstack(a args) int64 {
	const minSize = 2048
	at, oldAt, old := a[0], a[1], t.describeAltStack()
	if at != 0 {
		s := load[signalStack](t, at)
		native.Require(old.flags != stackInUse, unix.EPERM)
		if s.flags&stackDisabled != 0 {
			t.altStack = signalStack{}
		} else {
			native.Require(s.size >= minSize, unix.ENOMEM)
			t.altStack = signalStack{at: s.at, size: s.size}
		}
	}
	return store(t, oldAt, old)
}
