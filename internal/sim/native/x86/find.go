package x86

import (
	"bytes"
	"debug/elf"
	"io"
	"slices"
)

// Find returns the sorted offsets in an ELF file of the opcodes of CPUID, RDRAND, RDSEED and RDPID.
// The caller overwrites each with Trap, so that it can emulate them. Find first searches for their
// bytes, and then decodes the surrounding functions to rule out false matches. It finds nothing in
// files of other kinds.
func Find(file io.ReaderAt) (offsets []int64) {
	f, err := elf.NewFile(file)
	if err != nil || f.Machine != elf.EM_X86_64 {
		return nil
	}
	for _, segment := range f.Progs {
		if segment.Type != elf.PT_LOAD || segment.Flags&elf.PF_X == 0 {
			continue
		}
		for _, address := range confirmCandidates(f, candidateAddresses(segment)) {
			offsets = append(offsets, int64(address-segment.Vaddr+segment.Off))
		}
	}
	slices.Sort(offsets)
	return slices.Compact(offsets)
}

// candidateAddresses returns the sorted addresses in a segment whose bytes look like an opcode that needs a Trap.
func candidateAddresses(segment *elf.Prog) (addresses []uint64) {
	const step, overlap = 256 << 10, 2
	buffer := make([]byte, step+overlap)
	for at := uint64(0); ; at += step {
		n, err := segment.ReadAt(buffer, int64(at))
		for _, opcode := range []byte{cpuidOpcode, randomOpcode} { // search for the second byte, which is rarer than 0x0f
			for i := 1; i < n; i++ {
				skipped := bytes.IndexByte(buffer[i:n], opcode)
				i += skipped
				if skipped < 0 {
					break
				}
				if buffer[i-1] == escape && needsTrap(buffer[i:n]) {
					addresses = append(addresses, segment.Vaddr+at+uint64(i-1))
				}
			}
		}
		if err != nil {
			slices.Sort(addresses)
			return addresses
		}
	}
}

// confirmCandidates returns those of the matches that are real opcodes, by decoding the functions
// around them.
func confirmCandidates(f *elf.File, matches []uint64) (opcodes []uint64) {
	if len(matches) == 0 {
		return nil
	}
	for fn := range functions(f) {
		from, _ := slices.BinarySearch(matches, fn.start)
		to, _ := slices.BinarySearch(matches, fn.end)
		if from >= to {
			continue
		}
		if found, ok := trapOpcodes(read(f, fn.start, fn.end-fn.start), fn.start); ok {
			opcodes, matches = append(opcodes, found...), slices.Delete(matches, from, to)
		}
		if len(matches) == 0 {
			break
		}
	}
	return opcodes
}

// trapOpcodes decodes a function at an address, and returns the addresses of its opcodes that need a Trap.
// ok is false if the function has anything but instructions.
func trapOpcodes(code []byte, address uint64) (opcodes []uint64, ok bool) {
	for len(code) > 0 {
		n := length(code)
		if n == 0 {
			return nil, false
		}
		// Skip prefixes.
		at := slices.IndexFunc(code[:n], func(b byte) bool { return oneByteMap[b] != 'p' })
		if code[at] == escape && needsTrap(code[at+1:n]) {
			opcodes = append(opcodes, address+uint64(at))
		}
		code, address = code[n:], address+uint64(n)
	}
	return opcodes, true
}
