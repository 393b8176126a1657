//go:build linux && amd64

package traced

import (
	"cmp"
	"debug/elf"
	"fmt"
	"io"
	"path"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/sim/machine"
	"peerlab.example/peerlab/internal/sim/native"
)

// This file says where the threads of an unmodified program compute or wait. It changes nothing
// that a program can see.

// codeMapping is an executable mapping of a file. They form an immutable list, which children share.
type codeMapping struct {
	at, size, offset uint64
	path             string
	content          io.ReaderAt
	earlier          *codeMapping
}

// placeOf describes the address of an instruction, as in "parse (store+0x1145)". The number is the
// one that addr2line takes.
func (p *process) placeOf(pc uint64) string {
	for m := p.code; m != nil; m = m.earlier {
		if pc-m.at >= m.size {
			continue
		}
		function, address := functionAt(m.content, pc-m.at+m.offset)
		place := fmt.Sprintf("%s+%#x", path.Base(m.path), address)
		if function == "" {
			return place
		}
		return fmt.Sprintf("%s (%s)", function, place)
	}
	return fmt.Sprintf("address %#x", pc)
}

// functionAt returns the function at an offset of an ELF file, or "", and the address of that offset.
func functionAt(file io.ReaderAt, offset uint64) (name string, address uint64) {
	f, err := elf.NewFile(file)
	if err != nil {
		return "", offset
	}
	address = offset
	for _, s := range f.Progs {
		if s.Type == elf.PT_LOAD && offset-s.Off < s.Filesz {
			address = offset - s.Off + s.Vaddr
		}
	}
	symbols, _ := f.Symbols() // either table may be missing
	exported, _ := f.DynamicSymbols()
	for _, s := range slices.Concat(exported, symbols) {
		if elf.ST_TYPE(s.Info) == elf.STT_FUNC && address-s.Value < s.Size {
			return s.Name, address
		}
	}
	return "", address
}

// computation describes a thread that has made no system call for long.
type computation struct{ program, place string }

// noteComputing prepares the message for a hang, after the thread has computed for some ticks.
func (t *thread) noteComputing(ticks int) {
	const worthSymbols = 32 // ticks; reading the symbols of a large program takes several
	c := &computation{program: t.Executable}
	if ticks >= worthSymbols {
		var r unix.PtraceRegs
		t.real.getRegs(&r)
		c.place = fmt.Sprintf("%s in process %d", t.placeOf(r.Rip), t.PID())
	}
	t.computing.Store(c)
}

// Computing implements machine.Stackless. If the program is unknown, the message says "it".
func (p *process) Computing() (program, place string) {
	c := cmp.Or(p.computing.Load(), &computation{program: "it"})
	return c.program, c.place
}

// Waits implements machine.Stackless.
func (p *process) Waits() (program string, threads []machine.ThreadWait) {
	for _, t := range p.threads {
		w := machine.ThreadWait{State: "running"}
		switch {
		case p.Suspended():
			w.State = "stopped"
		case t.call.Blocked:
			w.State, w.For = "in "+native.CallName(t.call.Trap), time.Duration(p.Now()-t.call.Began)
			if file := p.AwaitedFile(&t.call); file != "" {
				w.State += "(" + file + ")"
			}
		case t.parked:
			w.State = "spinning at " + p.placeOf(t.regs.Rip)
		case t.wakeAt > p.Now(): // as for a slow disk, a stall or a busy wait
			w.State = "in " + native.CallName(t.call.Trap)
		}
		threads = append(threads, w)
	}
	return p.baseName, threads
}
