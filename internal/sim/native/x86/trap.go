package x86

// Trap replaces the first byte of an opcode. It is HLT, which a program may not execute. The prefixes and the
// other bytes stay, so the memory of a process tells what the instruction was, also after a fork.
const Trap = 0xf4

// Op is an operation that Find looks for.
type Op int

// The operations.
const (
	CPUID  Op = iota + 1
	Random    // RDRAND or RDSEED
	RDPID
)

// Instruction is an instruction that Find looks for.
type Instruction struct {
	Op     Op
	Length int
	// Register gets the result of Random and RDPID. Its numbers are those of the processor: 0 is RAX, 1 is RCX.
	Register int
	Size     int // of the result of Random, in bytes
}

// Trapped returns the first instruction in code, if it has a Trap.
func Trapped(code []byte) (_ Instruction, ok bool) {
	var w window
	copy(w[:], code)
	p := w.prefixes()
	opcode := w[p.length:]
	i := Instruction{Op: Random, Length: p.length + 3, Register: int(p.rex&1<<3 | opcode[2]&7), Size: p.operandSize}
	switch {
	case opcode[0] != Trap || !isWanted(opcode[1:]):
		return Instruction{}, false
	case opcode[1] == cpuidOpcode:
		return Instruction{Op: CPUID, Length: p.length + 2}, true
	case p.repeat:
		i.Op = RDPID
	}
	return i, true
}

// These follow escape.
const cpuidOpcode, randomOpcode = 0xa2, 0xc7

// isWanted reports whether the bytes after an escape belong to an Op.
func isWanted(b []byte) bool {
	return b[0] == cpuidOpcode || b[0] == randomOpcode && len(b) > 1 && b[1] >= 0xf0
}
