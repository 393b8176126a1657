package x86

import "strings"

// This file finds the lengths of instructions. Package golang.org/x/arch/x86/x86asm does not suffice, because
// it lacks RDSEED, RDPID, ADCX, and ENDBR64, with which most functions of some distributions begin.

// These are the opcode maps of Intel's manual (volume 2, appendix A), with a row for each high nibble. A letter
// says what follows the opcode:
//
//	.  nothing        m  ModRM             p  it is a prefix
//	b  1 byte         B  ModRM and b       V  it begins a VEX or EVEX prefix
//	z  2 or 4 bytes   Z  ModRM and z       x  it is invalid
//	w  2 bytes        t  B for TEST, or m  v  2, 4 or 8 bytes
//	e  3 bytes        T  Z for TEST, or m  a  an address
//	d  4 bytes
const (
	oneByteMap = "" +
		"mmmmbzxxmmmmbzxx" + "mmmmbzxxmmmmbzxx" + "mmmmbzpxmmmmbzpx" + "mmmmbzpxmmmmbzpx" +
		"pppppppppppppppp" + "................" + "xxVmppppzZbB...." + "bbbbbbbbbbbbbbbb" +
		"BZxBmmmmmmmmmmmm" + "..........x....." + "aaaa....bz......" + "bbbbbbbbvvvvvvvv" +
		"BBw.VVBZe.w..bx." + "mmmmxxx.mmmmmmmm" + "bbbbbbbbddxb...." + "p.pp..tT......mm"
	twoByteMap = "" +
		"mmmmx.....x.xm.B" + "mmmmmmmmmmmmmmmm" + "mmmmxxxxmmmmmmmm" + "......x.xxxxxxxx" +
		"mmmmmmmmmmmmmmmm" + "mmmmmmmmmmmmmmmm" + "mmmmmmmmmmmmmmmm" + "BBBBmmm.mmmmmmmm" +
		"dddddddddddddddd" + "mmmmmmmmmmmmmmmm" + "...mBmmm...mBmmm" + "mmmmmmmmmmBmmmmm" +
		"mmBmBBBm........" + "mmmmmmmmmmmmmmmm" + "mmmmmmmmmmmmmmmm" + "mmmmmmmmmmmmmmmm"
)

// escape begins all opcodes that are not in oneByteMap.
const escape = 0x0f

// MaxLength is the length of the longest instruction.
const MaxLength = 15

// codeWindow is the beginning of some code. It is long enough for MaxLength prefixes and any opcode.
type codeWindow [2 * MaxLength]byte

// prefixes describes the prefixes of an instruction.
type prefixes struct {
	length       int
	operandSize  int // in bytes
	shortAddress bool
	repeat       bool
	rex          byte
	segment      byte // prefixFS, prefixGS or 0; the other segments begin at address 0
}

const prefixFS, prefixGS = 0x64, 0x65

func (w *codeWindow) prefixes() prefixes {
	p := prefixes{operandSize: 4}
	for ; p.length < MaxLength && oneByteMap[w[p.length]] == 'p'; p.length++ {
		p.rex = 0 // REX counts only as the last prefix
		switch w[p.length] {
		case prefixFS, prefixGS:
			p.segment = w[p.length]
		case 0x66:
			p.operandSize = 2
		case 0x67:
			p.shortAddress = true
		case 0xf3:
			p.repeat = true
		default:
			if isREX := w[p.length]>>4 == 4; isREX {
				p.rex = w[p.length]
			}
		}
	}
	const rexW = 8
	if p.rex&rexW != 0 {
		p.operandSize = 8
	}
	return p
}

// These bytes begin a VEX prefix of two or three bytes, and an EVEX prefix.
const vex2, vex3, evex = 0xc5, 0xc4, 0x62

// opcode describes the opcode of an instruction.
type opcode struct {
	table, value byte // table is the number of its opcode map; that of oneByteMap is 0
	letter       byte
	end          int // the index of what follows
}

// opcode decodes the opcode at an index. A VEX or EVEX prefix counts as a part of it.
func (w *codeWindow) opcode(at int) opcode {
	var table byte
	switch first, second := w[at], w[at+1]; {
	case first == escape && second == 0x38:
		table, at = 2, at+2
	case first == escape && second == 0x3a:
		table, at = 3, at+2
	case first == escape:
		table, at = 1, at+1
	case first == vex2:
		table, at = 1, at+2
	case first == vex3:
		table, at = second&0x1f, at+3
	case first == evex:
		table, at = second&7, at+4
	case first == 0x8f && second&0x38 != 0: // AMD's XOP
		return opcode{letter: 'x'}
	default:
		return opcode{value: first, letter: oneByteMap[first], end: at + 1}
	}
	o := opcode{table: table, value: w[at], letter: 'x', end: at + 1}
	switch table {
	case 1:
		o.letter = twoByteMap[o.value]
	case 2, 5, 6:
		o.letter = 'm'
	case 3:
		o.letter = 'B'
	}
	return o
}

func (o opcode) hasModRM() bool { return strings.IndexByte("mBZtT", o.letter) >= 0 }

// modRM returns the length of the ModRM byte at an index, with its SIB byte and displacement.
func (w *codeWindow) modRM(at int) int {
	mod, base, length := w[at]>>6, w[at]&7, 1
	if hasSIB := mod != 3 && base == 4; hasSIB {
		base, length = w[at+1]&7, 2
	}
	switch {
	case mod == 1:
		return length + 1
	case mod == 2, mod == 0 && base == 5:
		return length + 4
	}
	return length
}

// length returns the length of the first instruction in code, or 0 if it is invalid or incomplete.
func length(code []byte) int {
	var w codeWindow
	copy(w[:], code)
	p := w.prefixes()
	o := w.opcode(p.length)
	letter, n := o.letter, o.end
	if isTest := w[n]&0x30 == 0; !isTest && (letter == 't' || letter == 'T') {
		letter = 'm'
	}
	if letter == 'x' || letter == 'p' {
		return 0
	}
	if o.hasModRM() {
		n += w.modRM(n)
	}
	n += p.immediate(letter)
	if n > min(len(code), MaxLength) {
		return 0
	}
	return n
}

// immediate returns the length of the constant at the end of an instruction.
func (p prefixes) immediate(letter byte) int {
	switch letter {
	case 'b', 'B', 't':
		return 1
	case 'w':
		return 2
	case 'e':
		return 3
	case 'd':
		return 4
	case 'z', 'Z', 'T':
		return min(p.operandSize, 4)
	case 'v':
		return p.operandSize
	case 'a':
		if p.shortAddress {
			return 4
		}
		return 8
	}
	return 0
}
