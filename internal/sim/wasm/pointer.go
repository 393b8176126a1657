package wasm

// Go's compiler keeps pointers in variables of 64 bits, and truncates them to 32 bits for each load
// and store. wazero treats each truncated value as a new address, and checks its bounds again.
//
// So sharePointers truncates a pointer once, into a variable of 32 bits. It then inserts a dummy
// load of the farthest byte that the code accesses through this pointer. For accesses to p+0, p+8
// and p+16, of 8 bytes each, that is p+23. After that one bounds check, wazero omits the others.
//
// The pass works on one segment at a time: a run of code that jumps enter only at its beginning.

// pointer is an address in a variable. It lasts until the variable changes, or the code branches or calls.
type pointer struct {
	uses    int // the number of loads and stores at this address
	highest int // offset of the last byte that they use
	var32   int // the index of the variable that holds the truncated address, or 0 before the first use
}

// widths has the number of bytes of each operation from opLoad to opLastStore.
var widths = [...]int{4, 8, 4, 8, 1, 1, 2, 2, 1, 1, 2, 2, 4, 4, 4, 8, 4, 8, 1, 2, 1, 2, 4}

// affectsControlFlow reports whether i is a control instruction, such as a block, a branch or a
// call. WebAssembly gives those the lowest opcodes, up to opCallIndirect. This package's own jumps
// have the opcodes from opJump to opPanicIf.
func (i instruction) affectsControlFlow() bool {
	return i.op <= opCallIndirect || i.op >= opJump && i.op <= opPanicIf
}

// findPointers returns the pointer that each instruction reads, or nil if it reads none.
func (f *funcRewriter) findPointers(code []instruction) []*pointer {
	found, current := make([]*pointer, len(code)), map[int]*pointer{}
	var operands []*pointer
	for n, i := range code {
		takes, leaves := f.stackEffect(i)
		if takes > len(operands) {
			return nil
		}
		taken := operands[len(operands)-takes:]
		operands = operands[:len(operands)-takes]
		var result *pointer
		switch {
		case i.op == opWrap && code[n-1].op == opGet:
			variable := code[n-1].arg
			if current[variable] == nil {
				current[variable] = &pointer{}
			}
			result, found[n-1] = current[variable], current[variable]
		case i.op >= opLoad && i.op <= opLastStore && taken[0] != nil:
			taken[0].uses++
			taken[0].highest = max(taken[0].highest, i.arg+widths[i.op-opLoad]-1)
		case i.op == opSet, i.op == opTee:
			delete(current, i.arg)
		case i.affectsControlFlow(), i.op == opGrow:
			clear(current) // later offsets may be valid only if the code gets there
			clear(operands)
		}
		if leaves > 0 {
			operands = append(operands, result)
		}
	}
	return found
}

// sharePointers rewrites a segment, so that it truncates each pointer only once.
func (f *funcRewriter) sharePointers(code []instruction) []instruction {
	found := f.findPointers(code)
	if found == nil {
		return code
	}
	out := make([]instruction, 0, len(code))
	for n := 0; n < len(code); n++ {
		p := found[n]
		if p == nil || p.uses < 2 {
			out = append(out, code[n])
			continue
		}
		var w writer
		if p.var32 == 0 {
			p.var32 = f.var32For(code[n].arg)
			w.op(code[n].raw...)
			w.op(opWrap)
			w.with(opTee, p.var32)
			w.op(opLoadByte, 0) // the dummy load; its alignment is 0, and its offset follows
			w.number(p.highest)
			w.op(opDrop)
		}
		w.with(opGet, p.var32)
		out = append(out, instruction{op: opGet, arg: p.var32, raw: w})
		n++ // the opWrap
	}
	return out
}

// var32For returns the variable that holds the low 32 bits of var64. It declares it at first use.
func (f *funcRewriter) var32For(var64 int) int {
	if f.vars32[var64] == 0 {
		f.vars32[var64] = f.variable(i32)
	}
	return f.vars32[var64]
}
