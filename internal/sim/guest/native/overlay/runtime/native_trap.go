//go:build peerlab_native

// This file is added to Go's package runtime. It handles the system calls of C and of assembly, which
// seccomp turns into signals.

package runtime

import (
	"internal/abi"
	"unsafe"
)

// nativeSignal handles the signals of seccomp, of mappings and of the host, and reports whether sig is one of them.
func nativeSignal(sig uint32, c *sigctxt, gp *g) bool {
	switch sig {
	case _SIGSYS:
		nativeTrapped(c.regs(), gp.m)
	case _SIGSEGV: // perhaps the first write to a page of a mapped file
		return c.sigaddr() >= nativeHeader().FilesAt && nativeAsk(SysFault, &[6]uint64{c.sigaddr()}) == 0
	case StackSignal:
		nativeShowStack(c, gp)
	default:
		return false
	}
	return true
}

// nativeTrapped does a system call. Only those of C take time, because the others may come from the garbage
// collector or the race detector, which must not change the run.
//
// C may hold a lock during a sync, so a sync stops the whole process. While C sleeps or blocks, other
// goroutines run, because it may be waiting for them.
func nativeTrapped(r *sigcontext, mp *m) {
	const instructionSize = 2
	h, trap, arg := nativeHeader(), r.rax, &[6]uint64{r.rdi, r.rsi, r.rdx, r.r10, r.r8, r.r9}
	inC := mp.incgo && h.CallTime != 0 && mp.curg.inRun()
	if kind := nativeKind(trap, arg); inC && kind != KindFree {
		nativeAdvance(h.CallTime)
		nativeBurst++
		if kind&KindStall == nativeSyncCall {
			nativeAsk(SysSleep, &[6]uint64{uint64(nativeSyncTime(mp.curg))})
		}
		if delay := nativeSyncDelay(trap, arg); delay > 0 {
			nativeAsk(SysSleep, &[6]uint64{uint64(delay)})
		}
	}
	result := uint64(nativeAsk(trap, arg))
	switch h.Next {
	case DoReturn:
		r.rax = result
		return
	case DoSyncWrite:
		pending := h.Arg
		if inC {
			nativeAsk(SysSleep, &[6]uint64{uint64(nativeSyncTime(mp.curg)) + pending[0]})
		}
		r.rax = uint64(nativeAsk(SysSyncWrite, &pending))
		return
	case DoAgain:
		r.rip -= instructionSize
	case DoSleep:
		r.rax = 0
	}
	if inC && !mp.curg.nocgocallback {
		r.rip, r.rcx, r.r11 = uint64(abi.FuncPCABI0(nativeSleepInC)), r.rip, result // SYSCALL may change these two
	} else {
		nativeAsk(SysSleep, &[6]uint64{result})
	}
}

// nativeSleepInC calls nativeSleep with R11, as C calls Go. Then it jumps to CX.
func nativeSleepInC()

func nativeSleep(length unsafe.Pointer) { timeSleep(*(*int64)(length)) }

// nativeBackFromC is called after each call of C.
func nativeBackFromC() {
	nativeObey()
	if gp := getg(); gp.takesTime() && !gp.seeded.hidden && nativeBurst >= nativeBurstMost {
		mcall(seededYield)
	}
}

// nativeStack is a system stack that the thread does not use now.
type nativeStack struct {
	stack stack
	sp    uintptr
	next  *nativeStack // in nativeSpareStacks
}

var nativeSpareStacks *nativeStack

// swap exchanges a stack with that of the thread.
func (s *nativeStack) swap() {
	g0 := getg().m.g0
	s.stack, s.sp, g0.stack, g0.sched.sp = g0.stack, g0.sched.sp, s.stack, s.sp
	g0.stackguard0, g0.stackguard1 = g0.stack.lo+stackGuard, g0.stack.lo+stackGuard
}

// nativeEnterCallback is called when C calls Go. The goroutine keeps the system stack with its frames of C,
// and the thread gets another one. C may hold a lock, so the goroutine yields only if it must.
func nativeEnterCallback() (kept *nativeStack, wasHidden bool) {
	const size, margin = 8 << 20, 1024
	if nativeSpareStacks == nil {
		at, errno := mmap(nil, size, _PROT_READ|_PROT_WRITE, _MAP_ANON|_MAP_PRIVATE, -1, 0)
		if errno != 0 {
			throw("out of memory")
		}
		nativeSpareStacks = &nativeStack{stack: stack{uintptr(at), uintptr(at) + size}, sp: uintptr(at) + size - margin}
	}
	kept, nativeSpareStacks = nativeSpareStacks, nativeSpareStacks.next
	kept.swap()
	r := &getg().seeded
	wasHidden, r.hidden = r.hidden, true
	getg().callbacks++
	return kept, wasHidden
}

func nativeLeaveCallback(kept *nativeStack, wasHidden bool) {
	kept.swap()
	kept.next, nativeSpareStacks = nativeSpareStacks, kept
	getg().seeded.hidden = wasHidden
	getg().callbacks--
}
