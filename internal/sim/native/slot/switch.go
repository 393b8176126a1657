//go:build linux && amd64

package slot

// control is the control block at the beginning of a slot, the range of addresses in which a
// simulated program (a guest) runs inside this process (the host). It has the registers that are
// saved when the thread switches between the two. The assembly finds it by rounding the guest's FS
// register down to the start of the slot. It must have no Go pointers.
type control struct {
	// frame has the copy of a signal's frame, with the same alignment modulo 64 as the original.
	// Otherwise Linux would refuse to restore the vector registers from it.
	frame     [32 << 10]byte
	frameFrom uint64 // the address of the original
	frameSize uint64 // 0 unless the guest has left because of a signal

	sp uint64 // the guest's SP; it resumes at the address on top of its stack
	// fs is the guest's FS. It is always within the slot, because that is how the signal handler
	// tells a guest from the host.
	fs   uint64
	args [3]uint64 // for the guest's signal handler

	// These are set by each call of enter, because the host's goroutine may have moved to another thread.
	hostSP, hostFS uint64 //nolint:unused // the assembly uses them
}

// enter switches the thread to a guest. It returns when the guest jumps to entryPoints.leave, or
// when a signal stops it.
//
//go:noescape
func enter(c *control)

// entryPoints has the addresses of assembly functions that Go never calls. leave switches back to
// the host, resume continues a guest from a signal's frame, and onSignal is the real signal
// handler.
type entryPoints struct{ leave, resume, onSignal uint64 }

//go:noescape
func findEntryPoints(to *entryPoints)

var code = func() (all entryPoints) {
	findEntryPoints(&all)
	return all
}()
