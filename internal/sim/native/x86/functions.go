package x86

import (
	"cmp"
	"debug/elf"
	"debug/gosym"
	"encoding/binary"
	"io"
	"iter"
	"math"
)

// x86 code can be decoded reliably only from the start of a function. This file finds the functions
// of an ELF file, even of a stripped one.

// function is a range of addresses that begins with an instruction.
type function struct{ start, end uint64 }

// functions returns the functions that a file describes, some of them twice. The cheapest source comes first.
func functions(f *elf.File) iter.Seq[function] {
	return func(yield func(function) bool) {
		for _, source := range []func(*elf.File) []function{unwindFunctions, symbolFunctions, goFunctions} {
			for _, fn := range source(f) {
				if !yield(fn) {
					return
				}
			}
		}
	}
}

// content returns the data of a section, or nothing if it is missing or damaged.
func content(s *elf.Section) []byte {
	if s == nil {
		return nil
	}
	data, _ := s.Data()
	return data
}

// unwindFunctions reads .eh_frame, which stripped files keep. An entry has its length, a reference that is 0 unless
// it describes a function, the distance to that function, and its size. Compilers use 4 bytes for each.
func unwindFunctions(f *elf.File) (all []function) {
	section := f.Section(".eh_frame")
	data := content(section)
	field := func(at int) uint32 { return binary.LittleEndian.Uint32(data[at:]) }
	for at := 0; at+16 <= len(data) && field(at) > 0; at += 4 + int(field(at)) {
		const referenceAt, distanceAt, sizeAt = 4, 8, 12 // offsets in an entry
		if field(at+referenceAt) != 0 {
			distance := int(int32(field(at + distanceAt))) // from that field itself
			start := section.Addr + uint64(at+distanceAt+distance)
			all = append(all, function{start, start + uint64(field(at+sizeAt))})
		}
	}
	return all
}

// symbolFunctions also finds assembly without information for unwinding.
func symbolFunctions(f *elf.File) (all []function) {
	static, _ := f.Symbols() // a file may have neither
	dynamic, _ := f.DynamicSymbols()
	for _, s := range append(static, dynamic...) {
		if elf.ST_TYPE(s.Info) == elf.STT_FUNC {
			all = append(all, function{s.Value, s.Value + s.Size})
		}
	}
	return all
}

// goFunctions reads the table of Go's runtime, which stripped programs keep.
func goFunctions(f *elf.File) (all []function) {
	data, textStart := goTable(f)
	table, err := gosym.NewTable(nil, gosym.NewLineTable(data, textStart))
	if err != nil {
		return nil
	}
	for _, fn := range table.Funcs {
		all = append(all, function{fn.Entry, fn.End})
	}
	return all
}

// goTable returns Go's table of functions (the pclntab), and the address from which its offsets
// count. The ELF sections tell neither if the program has C code, so goTable searches for
// runtime.moduledata. Since Go 1.16, that begins with pointers to the start and the end of the
// table's header.
func goTable(f *elf.File) (table []byte, textStart uint64) {
	const (
		minPCOffset                   = 20 * 8 // of moduledata.minpc
		shortestHeader, longestHeader = 64, 128
		magicEnd                      = "\xff\xff\xff\x00\x00\x01\x08" // follows the header's first byte, which depends on the version
	)
	data := content(cmp.Or(f.Section(".go.module"), f.Section(".noptrdata")))
	word := func(at int) uint64 { return binary.LittleEndian.Uint64(data[at:]) }
	for at := 0; at+minPCOffset+8 <= len(data); at += 8 {
		headerAt, headerEnd := word(at), word(at+8)
		if size := headerEnd - headerAt; size < shortestHeader || size > longestHeader {
			continue
		}
		if string(read(f, headerAt+1, uint64(len(magicEnd)))) == magicEnd {
			return read(f, headerAt, math.MaxUint32), word(at + minPCOffset)
		}
	}
	return nil, 0
}

// read returns the bytes at an address. It returns fewer than size at the end of a section.
func read(f *elf.File, address, size uint64) []byte {
	for _, s := range f.Sections {
		isLoaded := s.Type == elf.SHT_PROGBITS && s.Flags&elf.SHF_ALLOC != 0
		if at := address - s.Addr; at < s.Size && isLoaded && s.ReaderAt != nil {
			data, _ := io.ReadAll(io.NewSectionReader(s, int64(at), int64(size))) // a damaged file has less
			return data
		}
	}
	return nil
}
