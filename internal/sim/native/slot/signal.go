//go:build linux && amd64

// This file passes signals on to a guest, a simulated program that runs inside this process (the
// host). A guest's code must never run in a real signal handler. So onSignal, in assembly, only
// copies the frame of a real signal into the control block, the guest's area for saved registers,
// and returns to the host. The host then resumes the guest from that frame, or first lets it run
// its own handler.

package slot

import (
	"unsafe"

	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/sim/native/wire"
)

// faults has a bit for each signal that an instruction can raise. These are all signals of a slot,
// except the one that requests a stack trace.
const faults = wire.SlotSignals &^ (1 << wire.StackSignal)

// frameAlignment is the alignment that Linux requires of the vector registers in a frame. So a copy
// keeps the address of the original, control.frameFrom, modulo this value.
const frameAlignment = 64

// signalFrame is struct rt_sigframe, which Linux pushes for a signal handler. The vector registers follow it.
type signalFrame struct {
	returnTo uint64
	context
	info signalInfo
}

// context is struct ucontext.
//
//nolint:unused // the assembly uses it
type context struct {
	_                       [2]uint64
	stack                   [3]uint64
	r8, r9, r10             uint64
	_                       [5]uint64
	di, si, _, _, dx, ax, _ uint64
	sp, pc                  uint64
	_                       [6]uint64
	vectors                 uint64 // their address
	_                       [8]uint64
	mask                    uint64
}

// vectorsSizeAt is where the vector registers have their own size: extended_size in struct _fpx_sw_bytes.
const vectorsSizeAt = 468 //nolint:unused // the assembly uses it

// signalInfo is the beginning of siginfo_t.
type signalInfo struct {
	signal, _, code, _ int32
	_                  uint64
	_, arch            uint32 // for SIGSYS
}

// isFault reports whether an instruction of the guest has raised the signal, as onSignal has decided.
func (f *signalFrame) isFault() bool { return f.info.code > 0 && uint64(faults)>>f.info.signal&1 != 0 }

// caughtFrame returns the copied frame of the signal that has stopped the guest, and adjusts its
// pointers to the new place. Unless deliver is called, the guest resumes with the registers in that
// frame.
func (s *slot) caughtFrame() *signalFrame {
	c := s.control()
	c.sp = s.base + uint64(unsafe.Offsetof(c.frame)) + c.frameFrom%frameAlignment
	f := valueAt[signalFrame](c.sp)
	f.returnTo = code.resume // the address of an assembly function
	f.vectors += c.sp - c.frameFrom
	return f
}

// deliver makes the guest resume in its signal handler, with a copy of the frame on its signal
// stack, as Linux would. It returns false if Linux would kill the guest instead.
func (s *slot) deliver(f *signalFrame, signal int32) bool {
	const redZone = 128
	c, top := s.control(), s.signalStack.end
	if s.signalStack.contains(f.sp, 0) { // the guest is already in a handler
		if signal != int32(unix.SIGSYS) { // Go's handler may make system calls, and blocks all other signals
			return false
		}
		top = f.sp - redZone
	}
	aligned := (top - c.frameSize - frameAlignment) &^ (frameAlignment - 1)
	at := aligned + c.frameFrom%frameAlignment // keep the alignment of the vector registers
	if !s.signalStack.contains(at-8, c.frameSize) || s.actions[signal].handler == 0 {
		return false
	}
	copy(memoryAt(at, c.frameSize), memoryAt(c.sp, c.frameSize))
	valueAt[signalFrame](at).vectors += at - c.sp
	infoAt := at + uint64(unsafe.Offsetof(f.info))
	contextAt := at + uint64(unsafe.Offsetof(f.context))
	c.args = [3]uint64{uint64(signal), infoAt, contextAt}
	c.sp = at - 8 // the guest resumes at the address on top of its stack
	*valueAt[uint64](c.sp) = s.actions[signal].handler
	return true
}
