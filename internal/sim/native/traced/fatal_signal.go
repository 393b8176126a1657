//go:build linux && amd64

package traced

import (
	"cmp"
	"fmt"
	"unsafe"

	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/sim/machine"
	"peerlab.example/peerlab/internal/sim/native"
)

// This file describes the signal of which an unmodified program dies.

var (
	// crashSignals show a bug. Others, such as SIGPIPE, also end the children of correct programs.
	crashSignals = setOf(unix.SIGSEGV, unix.SIGBUS, unix.SIGILL, unix.SIGABRT, unix.SIGFPE)
	// endRequests are the usual ways to end a process, and need no description.
	endRequests = setOf(unix.SIGHUP, unix.SIGINT, unix.SIGTERM)
	// badFrame is the signal for a thread whose stack cannot take or give back a signal frame.
	badFrame = signalInfo{number: int32(unix.SIGSEGV), code: byKernel}
)

// handledFault is a CPU fault whose handler has not returned. Many handlers log a report, and then
// raise the signal again or abort. The place of the crash is then that of the fault.
type handledFault struct {
	signal      int32 // 0 if there is none
	pc, frameAt uint64
}

func (f handledFault) contextAt() uint64 {
	return f.frameAt + uint64(unsafe.Offsetof(signalFrame{}.context))
}

// handlesFault reports whether the thread is still in the handler of t.fault. It may have left by
// longjmp, so the frame must be intact, and above the stack pointer.
func (t *thread) handlesFault() bool {
	const pcIndex = 16 // see savedRegs
	f, sp := t.fault, t.regs.Rsp
	if f.signal == 0 || sp > f.frameAt || t.altStack.contains(sp) != t.altStack.contains(f.frameAt) {
		return false
	}
	var c userContext
	return t.ReadMemory(f.contextAt(), native.BytesOf(&c)) == 0 && c.regs[pcIndex] == f.pc
}

// dieOf reports a fatal signal, and ends the process.
func (p *process) dieOf(info signalInfo) {
	s := info.number
	isCrash := crashSignals.has(s)
	if !p.Ended() && (isCrash || p.IsFirst() && !endRequests.has(s)) {
		p.ReportSignal(machine.FatalSignal{
			Program: p.baseName, Name: signalName(s), Origin: p.originOf(info), IsCrash: isCrash,
		})
	}
	p.Die(s)
}

// originOf returns machine.FatalSignal.Origin.
func (p *process) originOf(info signalInfo) string {
	t := p.caller
	isFault := info.code > 0 && faultSignals.has(info.number)
	wasSent := info.code <= 0 && info.code != byTimer && info.pid != 0
	switch {
	case wasSent && info.pid != p.PID():
		return fmt.Sprint("from process ", info.pid)
	case t == nil || !isFault && !wasSent:
		return ""
	case !t.handlesFault():
		return "at " + p.placeOf(t.regs.Rip)
	case t.fault.signal != info.number:
		return fmt.Sprintf("after %s at %s", signalName(t.fault.signal), p.placeOf(t.fault.pc))
	}
	return "at " + p.placeOf(t.fault.pc)
}

func signalName(s int32) string {
	return cmp.Or(unix.SignalName(unix.Signal(s)), fmt.Sprint("signal ", s))
}
