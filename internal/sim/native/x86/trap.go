package x86

// A simulation must emulate the instructions whose results differ between runs. It makes them
// fault, and this file decodes the instruction at such a fault.

// Trap is the byte that replaces the first byte of such an opcode. It is HLT, which faults in user
// mode. The prefixes and the other bytes stay, so the memory of a process still tells what the
// instruction was, also after a fork.
const Trap = 0xf4

// Op is an operation that the host emulates.
type Op int

// These are the operations. RDTSC and RDTSCP need no Trap, because PR_SET_TSC makes them fault.
const (
	CPUID  Op = iota + 1
	Random    // RDRAND or RDSEED
	RDPID
	RDTSC
	RDTSCP
)

// Instruction is an instruction with an Op.
type Instruction struct {
	Op     Op
	Length int
	// Register gets the result of Random and RDPID. Its numbers are those of the processor: 0 is RAX, 1 is RCX.
	Register int
	Size     int // of the result of Random, in bytes
}

// Trapped returns the first instruction in code, if it has a Trap, or reads the time stamp counter.
func Trapped(code []byte) (_ Instruction, ok bool) {
	var w codeWindow
	copy(w[:], code)
	p := w.prefixes()
	opcode := w[p.length:]
	rexB, rm := p.rex&1, opcode[2]&7 // the high bit and the low bits of the register's number
	i := Instruction{Op: Random, Length: p.length + 3, Register: int(rexB<<3 | rm), Size: p.operandSize}
	switch {
	case string(opcode[:2]) == "\x0f\x31":
		return Instruction{Op: RDTSC, Length: p.length + 2}, true
	case string(opcode[:3]) == "\x0f\x01\xf9":
		return Instruction{Op: RDTSCP, Length: p.length + 3}, true
	case opcode[0] != Trap || !needsTrap(opcode[1:]):
		return Instruction{}, false
	case opcode[1] == cpuidOpcode:
		return Instruction{Op: CPUID, Length: p.length + 2}, true
	case p.repeat:
		i.Op = RDPID
	}
	return i, true
}

// These are the second bytes of the opcodes, after 0x0f. RDRAND, RDSEED and RDPID share one.
const cpuidOpcode, randomOpcode = 0xa2, 0xc7

// needsTrap reports whether b, the bytes after 0x0f, are those of CPUID, RDRAND, RDSEED or RDPID.
func needsTrap(b []byte) bool {
	return b[0] == cpuidOpcode || b[0] == randomOpcode && len(b) > 1 && b[1] >= 0xf0
}

// SeesSteps reports whether single-stepping the first instruction in code would have a lasting effect, or be
// ambiguous: PUSHF, POPF and SYSCALL copy the trap flag, and INT3 raises the same signal as a step.
func SeesSteps(code []byte) bool {
	const pushf, popf, int3, syscall = 0x9c, 0x9d, 0xcc, 0x05
	var w codeWindow
	copy(w[:], code)
	opcode := w[w.prefixes().length:]
	return opcode[0] == pushf || opcode[0] == popf || opcode[0] == int3 || opcode[0] == escape && opcode[1] == syscall
}
