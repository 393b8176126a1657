package x86

import "encoding/binary"

// This file tells where an instruction can write to memory. It may name too many addresses, such
// as those of loads, but never too few.

// Reach is how far from an address of Writes an instruction can write, in either direction. FXSAVE
// goes farthest.
const Reach = 512

// Registers has the registers from which addresses are computed.
type Registers struct {
	General     [16]uint64 // by their numbers in instructions
	RIP, FS, GS uint64     // the last two are the bases of those segments
}

const rsp, rdi = 4, 7 // indexes of Registers.General

// Writes returns the addresses near which one step of the first instruction in code can write. ok
// is false for the rare instructions for which it cannot tell.
func Writes(code []byte, r *Registers) (addresses []uint64, ok bool) {
	var w codeWindow
	copy(w[:], code)
	p, size := w.prefixes(), length(code)
	o := w.opcode(p.length)
	if size == 0 || p.shortAddress && o.letter != 'd' || w.writesFar(o) { // linkers pad a CALL with that prefix
		return nil, false
	}
	segment := map[byte]uint64{prefixFS: r.FS, prefixGS: r.GS}[p.segment]
	addresses = []uint64{r.General[rsp]} // for PUSH, CALL and ENTER
	switch {
	case o.table == 0 && (o.value&^1 == 0xa4 || o.value&^1 == 0xaa): // MOVS and STOS; a step is one repetition
		return append(addresses, r.General[rdi]), true
	case o.table == 1 && o.value == 0xf7: // MASKMOVDQU
		return append(addresses, segment+r.General[rdi]), true
	case o.letter == 'a':
		return append(addresses, segment+binary.LittleEndian.Uint64(w[o.end:])), true
	case !o.hasModRM() || w[o.end]>>6 == 3: // no operand is in memory
		return addresses, true
	}
	const usesR16, avoidsR16 = 8, 4 // bits of an EVEX prefix, for the additional registers of APX
	isEVEX := w[p.length] == evex
	if isEVEX && (w[p.length+1]&usesR16 != 0 || w[p.length+2]&avoidsR16 == 0) {
		return nil, false
	}
	base, displacement := w.memoryOperand(p, o.end, r, r.RIP+uint64(size))
	addresses = append(addresses, segment+base+displacement)
	if isEVEX && w[o.end]>>6 == 1 { // a displacement of one byte counts in a unit that depends on the opcode
		for unit := uint64(2); unit <= 64; unit *= 2 {
			addresses = append(addresses, segment+base+displacement*unit)
		}
	}
	return addresses, true
}

// writesFar reports whether an instruction may write beyond Reach, or to an address that neither
// its ModRM byte nor RSP or RDI gives.
func (w *codeWindow) writesFar(o opcode) bool {
	inMemory, operation := w[o.end]>>6 != 3, w[o.end]>>3&7
	switch uint16(o.table)<<8 | uint16(o.value) {
	case 0x101: // CLZERO, among instructions of the system
		return true
	case 0x1ab, 0x1b3, 0x1bb: // BTS, BTR and BTC, with the number of the bit in a register
		return inMemory
	case 0x1ae, 0x1c7: // XSAVE and its variants
		return inMemory && operation >= 4
	case 0x24a, 0x24b, 0x2a0, 0x2a1, 0x2a2, 0x2a3, 0x2f8: // tiles, scatters and MOVDIR64B
		return true
	}
	return false
}

// memoryOperand decodes the ModRM byte at an index. The address is the sum of the results. next is
// the address of the next instruction.
func (w *codeWindow) memoryOperand(p prefixes, at int, r *Registers, next uint64) (base, displacement uint64) {
	rex := p.rex
	if first := w[p.length]; first == vex3 || first == evex {
		rex = ^w[p.length+1] >> 5
	}
	rexX, rexB := rex>>1&1, rex&1 // the high bits of the numbers of the index and the base
	mod, number := w[at]>>6, w[at]&7
	hasSIB := number == 4
	if hasSIB {
		at++
		number, next = w[at]&7, 0
		if index := rexX<<3 | w[at]>>3&7; index != rsp {
			base = r.General[index] << (w[at] >> 6)
		}
	}
	long := uint64(int32(binary.LittleEndian.Uint32(w[at+1:])))
	if mod == 0 && number == 5 { // relative to RIP, or absolute with a SIB byte
		return base + next, long
	}
	return base + r.General[rexB<<3|number], [...]uint64{0, uint64(int8(w[at+1])), long}[mod]
}
