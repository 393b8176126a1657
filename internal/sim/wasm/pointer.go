package wasm

// Go's compiler keeps pointers in variables of 64 bits, and truncates them to 32 bits for each load
// and store. wazero takes each result for a new address, and checks its bounds. So sharePointers
// truncates a pointer once, and reads its highest offset first. That one check covers all other
// offsets.

// pointer is an address in a variable. It lasts until the variable changes, or the code branches or calls.
type pointer struct {
	uses    int // the number of loads and stores at this address
	highest int // offset of the last byte that they use
	short   int // the variable with its 32 bits, or 0 until it is written
}

// widths has the number of bytes of each operation from opLoad to opLastStore.
var widths = [...]int{4, 8, 4, 8, 1, 1, 2, 2, 1, 1, 2, 2, 4, 4, 4, 8, 4, 8, 1, 2, 1, 2, 4}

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
		// This is a branch, a call or a growth of the memory.
		case i.op <= opCallIndirect, i.op == opGrow, i.op >= opJump && i.op <= opPanicIf:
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
		if p.short == 0 {
			p.short = f.shortOf(code[n].arg)
			w.op(code[n].raw...)
			w.op(opWrap)
			w.with(opTee, p.short)
			w.op(opLoadByte, 0)
			w.number(p.highest)
			w.op(opDrop)
		}
		w.with(opGet, p.short)
		out = append(out, instruction{op: opGet, arg: p.short, raw: w})
		n++ // the opWrap
	}
	return out
}

// shortOf returns the variable that keeps the low 32 bits of the variable long.
func (f *funcRewriter) shortOf(long int) int {
	if f.shorts[long] == 0 {
		f.shorts[long] = f.variable(i32)
	}
	return f.shorts[long]
}
