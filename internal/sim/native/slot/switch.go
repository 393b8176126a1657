//go:build linux && amd64

package slot

// control is the control block at the beginning of a slot. It has the registers that a switch
// between host and guest saves. The assembly finds it by rounding FS down. It has no Go pointers.
type control struct {
	// frame has the copy of a signal's frame, with the same alignment modulo 64 as the original.
	// Otherwise Linux would refuse to restore the vector registers from it.
	frame     [32 << 10]byte
	frameFrom uint64 // the address of the original
	frameSize uint64 // 0 unless the guest has left because of a signal

	sp   uint64    // of the guest, which resumes at the address on top of its stack
	fs   uint64    // of the guest; always within the slot, or onSignal would mistake it for the host
	args [3]uint64 // for the guest's signal handler

	// These are set by each call of enter, because the host's goroutine may have moved to another thread.
	hostSP, hostFS uint64 //nolint:unused // the assembly uses them
}

// enter gives the thread to a guest, until that calls leave or a signal stops it.
//
//go:noescape
func enter(c *control)

// entryPoints has the addresses of the functions that Go never calls.
type entryPoints struct{ leave, resume, onSignal uint64 }

//go:noescape
func findEntryPoints(to *entryPoints)

var code = func() (all entryPoints) {
	findEntryPoints(&all)
	return all
}()
