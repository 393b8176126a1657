//go:build linux && amd64

package traced

import (
	"bytes"
	"cmp"
	"debug/elf"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/sim/machine"
	"peerlab.example/peerlab/internal/sim/native"
)

// This file writes the core file of an unmodified program. Linux cannot do that, because only the
// simulator knows the registers, the IDs and the auxiliary vector. Untouched memory becomes holes.

const (
	// A larger private area would take minutes to search.
	maxPrivateInCore = 256 << 30
	// Another process may have written any shared page, so all are read, which makes them resident.
	maxSharedInCore = 256 << 20
)

// coreWriter writes the segments of a core file.
type coreWriter struct {
	*process
	file *os.File
	end  uint64 // of the file
	room int64  // for more data
	cut  uint64 // see CoreInfo.Cut
}

// WriteCore implements Dumpable.
func (p *process) WriteCore(f *os.File, limit int64) (CoreInfo, error) {
	const headerSize = uint64(unsafe.Sizeof(elf.Header64{}))
	areas, err := realAreas(p.RealPID())
	if err != nil {
		return CoreInfo{}, err
	}
	// Leave out mere reservations, Linux's own vDSO, the simulator's data, and a sanitizer's shadow memory.
	areas = slices.DeleteFunc(areas, func(a native.Area) bool {
		return a.Access[0] != 'r' || strings.HasPrefix(a.Name, "[v") || a.At == dataAt || p.isShadow(a)
	})
	notes, notesAt := p.coreNotes(areas), headerSize+uint64(1+len(areas))*uint64(segmentHeaderSize)
	segments := []elf.Prog64{{Type: uint32(elf.PT_NOTE), Off: notesAt, Filesz: uint64(len(notes)), Align: 4}}
	w := coreWriter{process: p, file: f, end: native.WholePages(notesAt + uint64(len(notes))), room: limit}
	// Small areas go first, so that the limit cuts a large heap, and not the stacks.
	slices.SortStableFunc(areas, func(a, b native.Area) int { return cmp.Compare(a.End-a.At, b.End-b.At) })
	for _, a := range areas {
		s, err := w.writeSegment(a)
		if err != nil {
			return CoreInfo{}, err
		}
		segments = append(segments, s)
	}
	slices.SortStableFunc(segments, func(a, b elf.Prog64) int { return cmp.Compare(a.Vaddr, b.Vaddr) })
	header := elf.Header64{
		Type: uint16(elf.ET_CORE), Machine: uint16(elf.EM_X86_64), Version: 1, Ehsize: uint16(headerSize),
		Phoff: headerSize, Phentsize: segmentHeaderSize, Phnum: uint16(len(segments)),
	}
	copy(header.Ident[:], elfMagic+"\x01\x01")
	_, err = f.WriteAt(slices.Concat(native.BytesOf(&header), native.BytesOfAll(segments), notes), 0)
	return w.info(areas), cmp.Or(err, f.Truncate(int64(w.end)))
}

func (w *coreWriter) info(areas []native.Area) CoreInfo {
	info := CoreInfo{
		Executable: w.Executable, SimulatedDirs: w.codeDirs, Busy: time.Duration(w.cpuTime), Cut: w.cut,
		Name: filepath.Base(cmp.Or(w.argv...)),
	}
	for _, a := range areas {
		switch onMachine, dir := w.kernel.paths[a.Name], filepath.Dir(a.Name); {
		case onMachine == w.Executable:
			info.RealExecutable = a.Name
		case onMachine != "" && onMachine != a.Name && !slices.Contains(info.LibraryDirs, dir):
			info.LibraryDirs = append(info.LibraryDirs, dir)
		}
	}
	return info
}

// hasRealFile reports whether a debugger can read the unchanged pages of an area from a file.
func hasRealFile(a native.Area) bool {
	return strings.HasPrefix(a.Name, "/") && !strings.HasSuffix(a.Name, " (deleted)")
}

// writeSegment appends an area to the file. What is cut is not part of the segment, because a
// debugger would show it as zeros.
func (w *coreWriter) writeSegment(a native.Area) (s elf.Prog64, err error) {
	size := a.End - a.At
	s = elf.Prog64{Type: uint32(elf.PT_LOAD), Off: w.end, Vaddr: a.At, Memsz: size, Align: machine.PageSize}
	for i, flag := range []elf.ProgFlag{elf.PF_R, elf.PF_W, elf.PF_X} {
		if a.Access[i] != '-' { // Access is such as "rw-p"
			s.Flags |= uint32(flag)
		}
	}
	isFile, isShared := hasRealFile(a), a.Access[3] == 's'
	// A changed mapping is stored whole: gdb shows wrong values for an array that is stored in part.
	equalsFile := isFile && !w.hasChanged(a)
	switch {
	case equalsFile && a.Offset == 0:
		a.End = a.At + machine.PageSize // for the build ID
	case isShared && !isFile:
		a.End = min(a.End, a.At+maxSharedInCore)
	case equalsFile || size > maxPrivateInCore:
		a.End = a.At
	}
	s.Filesz, err = w.writePages(a, isFile || isShared)
	if !equalsFile {
		s.Memsz = s.Filesz
	}
	w.end += s.Filesz
	w.cut += size - s.Memsz
	return s, err
}

// hasChanged reports whether the program may have written to a private mapping of a file.
func (w *coreWriter) hasChanged(a native.Area) (changed bool) {
	if a.Access[1:3] == "-x" { // in code, only setTraps has changed something
		return false
	}
	err := w.eachPage(a, func(_, state uint64) { changed = changed || state&pageTouched != 0 && state&pageOfFile == 0 })
	return changed || err != nil
}

// writePages writes the touched pages of an area, or all, and returns how far the room has lasted.
func (w *coreWriter) writePages(a native.Area, all bool) (size uint64, err error) {
	page, zeros := make([]byte, machine.PageSize), make([]byte, machine.PageSize)
	readErr := w.eachPage(a, func(at, state uint64) {
		if err != nil || w.room <= 0 {
			return
		}
		if (all || state&pageTouched != 0) && w.ReadMemory(at, page) == 0 && !bytes.Equal(page, zeros) {
			_, err = w.file.WriteAt(page, int64(w.end+size))
			w.room -= machine.PageSize
		}
		size += machine.PageSize
	})
	return size, cmp.Or(err, readErr)
}

// The bits in the state of a page; see proc_pid_pagemap(5).
const pageTouched, pageOfFile = 3 << 62, 1 << 61

// eachPage calls visit for all pages of an area.
func (p *process) eachPage(a native.Area, visit func(at, state uint64)) error {
	pagemap, err := os.Open(fmt.Sprintf("/proc/%d/pagemap", p.RealPID()))
	if err != nil {
		return err
	}
	defer pagemap.Close()
	states := make([]uint64, min(8<<10, (a.End-a.At)/machine.PageSize))
	for at := a.At; at < a.End; {
		states = states[:min(uint64(len(states)), (a.End-at)/machine.PageSize)]
		if _, err := pagemap.ReadAt(native.BytesOfAll(states), int64(at/machine.PageSize*8)); err != nil {
			return err
		}
		for _, state := range states {
			visit(at, state)
			at += machine.PageSize
		}
	}
	return nil
}

// threadNote is struct elf_prstatus.
type threadNote struct {
	_      [3]int32
	signal int32
	_      [2]uint64
	id     int32
	_      [76]byte
	regs   unix.PtraceRegs
	_      uint64
}

// processNote is struct elf_prpsinfo.
type processNote struct {
	_       [24]byte
	id      int32
	_       [3]int32
	name    [16]byte
	command [80]byte
}

// coreNotes describes the process, its mapped files and its threads.
func (p *process) coreNotes(areas []native.Area) (notes []byte) {
	const auxvNote, sseSize = 6, 512
	add := func(kind uint32, data []byte) {
		const owner = "CORE\x00"
		head := []uint32{uint32(len(owner)), uint32(len(data)), kind}
		for _, part := range [][]byte{native.BytesOfAll(head), []byte(owner), data} {
			notes = append(notes, part...)
			notes = append(notes, make([]byte, -len(part)&3)...) // pads it to 4 bytes
		}
	}
	argv, _, auxv := p.Command()
	about := processNote{id: p.PID(), name: p.threads[0].name}
	copy(about.command[:len(about.command)-1], strings.Join(argv, " "))
	add(unix.NT_PRPSINFO, native.BytesOf(&about))
	add(auxvNote, auxv)
	files, names := []uint64{0, machine.PageSize}, "" // files begins with their number
	for _, a := range areas {
		if hasRealFile(a) {
			files, names = append(files, a.At, a.End, a.Offset/machine.PageSize), names+a.Name+"\x00"
			files[0]++
		}
	}
	add(unix.NT_FILE, append(native.BytesOfAll(files), names...))
	for _, t := range p.threads {
		// These are not the registers of the real thread, which realCalls overwrites.
		add(unix.NT_PRSTATUS, native.BytesOf(&threadNote{signal: p.DyingOf(), id: t.id, regs: t.regs}))
		if vectors, errno := t.real.vectors(unix.PTRACE_GETREGSET, p.kernel.vectors[:]); errno == 0 {
			add(unix.NT_PRFPREG, vectors[:sseSize])
		}
	}
	return notes
}
