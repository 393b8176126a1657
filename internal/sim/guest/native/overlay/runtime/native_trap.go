//go:build peerlab_native

// This file is added to Go's package runtime. It handles the system calls of C and of assembly, which
// seccomp turns into signals.

package runtime

import (
	"internal/abi"
	"unsafe"
)

// nativeSignal handles the signals of seccomp and of the host, and reports whether sig is one of them.
func nativeSignal(sig uint32, c *sigctxt, gp *g) bool {
	switch sig {
	case _SIGSYS:
		nativeTrapped(c.regs(), gp.m)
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
	if inC {
		nativeAdvance(h.CallTime)
		nativeBurst++
		if nativeKind(trap, arg)&KindStall == nativeSyncCall {
			nativeAsk(SysSleep, &[6]uint64{uint64(nativeSyncTime(mp.curg))})
		}
	}
	result := uint64(nativeAsk(trap, arg))
	switch h.Next {
	case DoReturn:
		r.rax = result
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

// nativeCallbacks is the number of calls from C to Go that have not returned.
var nativeCallbacks int

// nativeEnterCallback is called when C calls Go. C may hold a lock, so the goroutine yields only if it must.
func nativeEnterCallback() (depth int, wasHidden bool) {
	r := &getg().seeded
	wasHidden, r.hidden = r.hidden, true
	nativeCallbacks++
	return nativeCallbacks, wasHidden
}

// nativeLeaveCallback waits for later callbacks, because all goroutines share one stack for C.
func nativeLeaveCallback(depth int, wasHidden bool) {
	for nativeCallbacks > depth {
		timeSleep(1e6)
	}
	getg().seeded.hidden = wasHidden
	nativeCallbacks--
}
