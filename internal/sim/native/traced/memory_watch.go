//go:build linux && amd64

package traced

import (
	"hash/maphash"
	"slices"
	"sync"

	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/sim/machine"
	"peerlab.example/peerlab/internal/sim/native/x86"
)

// memoryWatch tells whether a thread that runs by single instructions has changed any memory. It
// hashes each page before the first instruction that can write to it. Nothing else runs meanwhile,
// so all other pages stay the same, and a program's idle memory costs nothing.
type memoryWatch struct {
	thread     *thread
	hashes     map[uint64]uint64 // by the address of the page
	watchesAll bool              // an instruction could write anywhere
	err        error
}

// beforeInstruction watches the pages to which the next instruction can write.
func (w *memoryWatch) beforeInstruction(regs *unix.PtraceRegs) {
	var code [x86.MaxLength]byte
	_ = w.thread.ReadMemory(regs.Rip, code[:]) // it reads less at the end of a mapping
	r := x86.Registers{RIP: regs.Rip, FS: regs.Fs_base, GS: regs.Gs_base}
	for i := range r.General {
		r.General[i] = *register(regs, i)
	}
	addresses, ok := x86.Writes(code[:], &r)
	if !ok && !w.watchesAll {
		w.watchAll()
	}
	for _, at := range addresses {
		w.watch(at - x86.Reach)
		w.watch(at + x86.Reach)
	}
}

// watch watches the page that contains an address.
func (w *memoryWatch) watch(at uint64) {
	at &^= machine.PageSize - 1
	if _, isWatched := w.hashes[at]; !isWatched {
		w.hashes[at] = w.hash(at)
	}
}

// watchAll watches the writable pages that the program has touched. Language runtimes map far more
// than that.
func (w *memoryWatch) watchAll() {
	areas, err := realAreas(w.thread.RealPID())
	for _, a := range slices.DeleteFunc(areas, w.thread.isShadow) {
		if err == nil && a.Access[1] == 'w' { // Access is such as "rw-p"
			err = w.thread.eachPage(a, func(at, state uint64) {
				if state&pageTouched != 0 {
					w.watch(at)
				}
			})
		}
	}
	w.watchesAll, w.err = true, err
}

// hasChanged reports whether memory differs from when the watch began, or may differ.
func (w *memoryWatch) hasChanged() bool {
	count := len(w.hashes)
	if w.watchesAll && w.err == nil {
		w.watchAll() // finds the pages that were touched for the first time
	}
	if w.err != nil || len(w.hashes) != count {
		return true
	}
	for at, before := range w.hashes {
		if w.hash(at) != before {
			return true
		}
	}
	return false
}

// pageHashSeed is not drawn during init. A test imports this package through labtest, and must get
// the same random numbers as its program, whose worker does not.
var pageHashSeed = sync.OnceValue(maphash.MakeSeed)

func (w *memoryWatch) hash(at uint64) uint64 {
	var page [machine.PageSize]byte
	_ = w.thread.ReadMemory(at, page[:]) // what the host cannot read, the program cannot write
	return maphash.Bytes(pageHashSeed(), page[:])
}
