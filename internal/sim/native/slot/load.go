//go:build linux && amd64

package slot

import (
	"debug/elf"
	"errors"
	"os"
	"slices"
	"unsafe"

	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/sim/goabi"
	"peerlab.example/peerlab/internal/sim/native"
	"peerlab.example/peerlab/internal/sim/native/wire"
)

// A slot is a range of addresses in which a simulated Go program runs inside this process. This
// file does the work of execve for it: it maps the ELF file, relocates it to the slot's base, and
// writes the arguments to the stack. slot.go has the layout of a slot.

// errDoesNotFit says that a program or its arguments do not suit a slot, as when it needs C. After
// this or any other error in loading, the program runs as a child process.
var errDoesNotFit = errors.New("the program does not fit into a slot")

// hasProgram reports whether the program in a file is loaded.
func (s *slot) hasProgram(path string) bool {
	info, err := os.Stat(path)
	return err == nil && s.program != nil && os.SameFile(info, s.program) && info.ModTime().Equal(s.program.ModTime())
}

// load replaces the program of a slot that has no guest.
func (s *slot) load(path string) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer func() { _ = file.Close() }()
	f, err := elf.NewFile(file)
	if err != nil {
		return err
	}
	needsC := slices.ContainsFunc(f.Progs, func(p *elf.Prog) bool { return p.Type == elf.PT_INTERP })
	if needsC || f.Section(goabi.Relocations) == nil {
		return errDoesNotFit
	}
	info, err := file.Stat()
	if err != nil {
		return err
	}
	s.unload()
	if err := s.reserve(); err != nil {
		return err
	}
	s.program, s.entry = info, s.base+f.Entry
	if err = s.mapProgram(file, f); err == nil {
		s.initialSnapshot, err = s.save()
	}
	if err != nil {
		s.unload()
	}
	return err
}

// reserve maps all memory that the program's runtime can ever get, so that its calls of mmap need
// no real ones.
func (s *slot) reserve() error {
	at := realCall(unix.SYS_MMAP, args{s.base, mappingsOffset, readWrite, anonymous})
	if at < 0 {
		return native.ErrorOf(at)
	}
	if uint64(at) != s.base { // this process uses those addresses already
		unmap(addrRange{at: uint64(at), end: uint64(at) + mappingsOffset})
		return errDoesNotFit
	}
	realCall(unix.SYS_MADVISE, args{s.base, mappingsOffset, unix.MADV_NOHUGEPAGE}) // the runtime opts in itself
	s.kernelState = kernelState{next: s.base + runtimeOffset, used: addrRanges{s.rangeOf(0, argsOffset)}}
	return nil
}

func (s *slot) unload() {
	if s.program != nil {
		unmap(s.rangeOf(0, slotSize))
	}
	s.program, s.initialSnapshot, s.kernelState = nil, nil, kernelState{}
}

// mapProgram maps code and constants from the file, so that all slots share their pages. It copies
// the variables instead, because a snapshot assumes that a page which was never touched is zero.
func (s *slot) mapProgram(file *os.File, f *elf.File) error {
	var readOnly addrRanges
	for _, p := range f.Progs {
		if p.Type != elf.PT_LOAD {
			continue
		}
		if !s.rangeOf(programOffset, runtimeOffset).contains(s.base+p.Vaddr, p.Memsz) {
			return errDoesNotFit
		}
		skipped := p.Vaddr % pageSize
		r := s.rangeOf(p.Vaddr-skipped, native.WholePages(p.Vaddr+p.Memsz))
		if hasVariables := p.Memsz > p.Filesz; hasVariables {
			s.used = s.used.with(r)
			if _, err := file.ReadAt(memoryAt(s.base+p.Vaddr, p.Filesz), int64(p.Off)); err != nil {
				return err
			}
			continue
		}
		a := args{r.at, r.size(), readWrite, unix.MAP_PRIVATE | unix.MAP_FIXED, uint64(file.Fd()), p.Off - skipped}
		if err := native.ErrorOf(realCall(unix.SYS_MMAP, a)); err != nil {
			return err
		}
		r.protection = unix.PROT_READ
		if p.Flags&elf.PF_X != 0 {
			r.protection |= unix.PROT_EXEC
		}
		readOnly = append(readOnly, r)
	}
	if err := s.relocate(f.Section(goabi.Relocations)); err != nil {
		return err
	}
	for _, r := range readOnly {
		s.constants = addrRange{at: readOnly[0].at, end: r.end} // grows to cover them all
		if err := native.ErrorOf(realCall(unix.SYS_MPROTECT, args{r.at, r.size(), r.protection})); err != nil {
			return err
		}
	}
	return nil
}

// relocate adds the base of the slot to each address in the program's data.
func (s *slot) relocate(table *elf.Section) error {
	const entrySize = uint64(unsafe.Sizeof(elf.Rela64{}))
	for _, r := range unsafe.Slice(valueAt[elf.Rela64](s.base+table.Addr), table.Size/entrySize) {
		if r.Info != uint64(elf.R_X86_64_RELATIVE) || r.Off >= runtimeOffset {
			return errDoesNotFit
		}
		*valueAt[uint64](s.base + r.Off) = s.base + uint64(r.Addend)
	}
	// Free the table's pages, apart from those that it may share with other data.
	first := (s.base + table.Addr + pageSize) &^ (pageSize - 1)      // the page after the one where it begins
	size := (max(table.Size, pageSize) - pageSize) &^ (pageSize - 1) // one page less, rounded down
	realCall(unix.SYS_MADVISE, args{first, size, unix.MADV_DONTNEED})
	return nil
}

// pushArguments writes the arguments, the environment and the auxiliary vector to the stack of a
// new program, and sets the registers with which it starts.
func (s *slot) pushArguments(arguments, env []string) error {
	const pageSizeTag, randomTag, auxiliaryWords = 6, 25, 8
	words := []uint64{s.entry, uint64(len(arguments))} // the switch to the program pops s.entry
	pointers := len(arguments) + 1 + len(env) + 1      // each list ends with a null pointer
	textAt := s.base + argsOffset + 8*uint64(len(words)+pointers+auxiliaryWords)
	text := []byte("no random number") // the runtime reads 16 bytes, and then ignores them
	for _, list := range [][]string{arguments, env} {
		for _, entry := range list {
			if slices.Contains([]byte(entry), 0) {
				return errDoesNotFit
			}
			words = append(words, textAt+uint64(len(text)))
			text = append(append(text, entry...), 0)
		}
		words = append(words, 0)
	}
	words = append(words, pageSizeTag, pageSize, randomTag, textAt, wire.SlotTag, s.base+headerOffset, 0, 0)
	all := append(native.BytesOfAll(words), text...)
	if len(all) > maxArgsSize {
		return errDoesNotFit
	}
	s.used = s.used.with(s.rangeOf(argsOffset, argsOffset+native.WholePages(uint64(len(all)))))
	copy(memoryAt(s.base+argsOffset, maxArgsSize), all)
	c := s.control()
	c.sp = s.base + argsOffset
	c.fs = s.base + stackOffset   // thread-local storage, until the runtime sets its own
	s.header().Leave = code.leave // the assembly function with which the guest ends a turn
	return nil
}

// maxArgsSize limits the bytes of the arguments and the environment. Linux accepts at least as
// many.
const maxArgsSize = 128 << 10
