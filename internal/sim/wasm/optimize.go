package wasm

import "slices"

// Go's compiler turns a function into a row of segments in one loop. Each jump stores its target in
// localPC, and returns to the head of that loop, where a table leads to the segment. So wazero must
// assume that any segment can follow any other, and its machine code moves all variables at each
// jump. optimize restores direct jumps and real loops, and runs the other passes. Meanwhile, the
// code has pseudo-instructions such as opJump; see instruction.go.

// segment is a part of a function that jumps enter only at its beginning.
type segment struct {
	code    []instruction
	pc      int  // the lowest value of localPC that leads here
	resumed bool // whether a goroutine may resume here

	enteredFrom int // the first segment that leads here, or fromResume
	loopEnd     int // the last segment of the loop that begins here, or noLoop
	blockDepth  int // the depth of the open block that ends before this segment, or notOpen
	loopDepth   int // the depth of the loop that begins here, or notOpen until it is written
}

// funcRewriter has the state of optimize for one function.
type funcRewriter struct {
	*Module
	writer
	segments []segment
	depth    int // the number of open blocks in writer

	variables int    // the number of variables, including the parameter
	added     []byte // the types of the variables that the passes have added

	base     int // the variable with the address of the frame, or 0
	highest  int // the largest offset from base in a load or a store
	panicsAt int // the variable with the return address for opPanicIf, or 0
	// vars32 maps a variable with a 64-bit pointer to the variable that has its low 32 bits.
	vars32 map[int]int
}

// The depths of the outermost blocks, which opUnwindIf and opPanicIf leave.
const unwindDepth, panicDepth = 1, 2

// optimize returns a faster body for a function, or the same one if it has an unusual form.
func (m *Module) optimize(body []byte) []byte {
	r := &reader{rest: body}
	locals, groups, variables := r.locals()
	code := m.instructions(r)
	f := funcRewriter{Module: m, variables: 1 + variables, vars32: map[int]int{}}
	if r.failed || !f.split(code) {
		return body
	}
	for n := range f.segments {
		s := &f.segments[n]
		s.code = f.sharePointers(f.shareNilChecks(s.code))
	}
	base := f.variable(i32)
	f.writer = make(writer, 0, len(body))
	// Declare the variables: the original groups, and a group of one for each that was added.
	f.number(groups + len(f.added))
	f.op(locals...)
	for _, t := range f.added {
		f.op(1, t)
	}
	// rebaseFrame writes the code that sets base. Without base, the function needs localSP.
	if !f.rebaseFrame(base) {
		f.op(opGlobalGet, globalSP, opSet, localSP)
	}
	f.findLoops()
	f.open(opBlock) // at unwindDepth
	f.open(opBlock) // at panicDepth
	f.writeRegion(0, len(f.segments)-1)
	f.op(opUnreachable)
	f.close()
	if f.panicsAt > 0 {
		f.sharedPanic()
		f.op(opUnreachable)
	}
	// A function returns 1 to tell its caller that the stack is being unwound.
	f.op(opEnd, opConst, 1, opEnd)
	return f.writer
}

// variable adds a variable of a type, and returns its index.
func (f *funcRewriter) variable(t byte) int {
	f.added = append(f.added, t)
	f.variables++
	return f.variables - 1
}

// dispatch is the beginning of a function, which leads to its segments.
type dispatch struct {
	table []int // the segment for each value of localPC
	// The depths with which a branch in the last segment reaches the loop for jumps, and the block for
	// unwinding. A depth is noBlock if the function has no such block.
	loop, unwind int
}

const noBlock = -1

// readDispatch returns the code after the dispatch, or nil if the function begins in another way.
// A dispatch loads the stack pointer, opens up to two outer blocks and then one for each segment,
// and branches on localPC with a table. With two segments:
//
//	block (unwind) { loop (jumps) { block { block { br_table } segment 0 } segment 1 } }
func readDispatch(code []instruction) (d dispatch, rest []instruction) {
	if len(code) < 2 || !code[0].is(opGlobalGet, globalSP) || !code[1].is(opSet, localSP) {
		return d, nil
	}
	code = code[2:]
	blocks := slices.IndexFunc(code, func(i instruction) bool { return !i.is(opBlock, void) && !i.is(opLoop, void) })
	const branchLength = 3 // instructions
	if blocks < 0 || len(code) < blocks+branchLength {
		return d, nil
	}
	getPC, branch, end := code[blocks], code[blocks+1], code[blocks+2]
	if !getPC.is(opGet, localPC) || branch.op != opBrTable || end.op != opEnd {
		return d, nil
	}
	r := reader{rest: branch.raw[1:]} // the table follows the opcode
	segments := 0
	for range r.count() + 1 {
		s := r.number()
		if s != segments && s != segments-1 { // the table must count up in steps of 0 or 1
			return d, nil
		}
		d.table, segments = append(d.table, s), s+1
	}
	d.loop, d.unwind = noBlock, noBlock
	switch outer := code[:max(0, blocks-segments)]; {
	case segments < 2 || blocks < segments:
		return d, nil
	case len(outer) == 0:
	case len(outer) == 1 && outer[0].op == opLoop:
		d.loop = 0
	case len(outer) == 1:
		d.unwind = 0
	case len(outer) == 2 && outer[0].op == opBlock && outer[1].op == opLoop:
		d.loop, d.unwind = 0, 1
	default:
		return d, nil
	}
	return d, code[blocks+branchLength:]
}

// split finds the segments. It returns false if the function has an unusual form.
func (f *funcRewriter) split(code []instruction) bool {
	d, code := readDispatch(code)
	if code == nil {
		return false
	}
	f.segments = make([]segment, d.table[len(d.table)-1]+1)
	for pc, s := range slices.Backward(d.table) {
		f.segments[s].pc = pc
	}
	for n := range f.segments {
		s := &f.segments[n]
		var ok bool
		if s.code, code, ok = d.cut(code, len(f.segments)-1-n); !ok {
			return false
		}
		// A goroutine resumes after a call, and at the call of deferreturn when it has recovered.
		s.resumed = slices.ContainsFunc(s.code, func(i instruction) bool { return i.is(opCall, f.deferReturn) })
		if n > 0 {
			before := f.segments[n-1].code
			followsCall := len(before) > 0 && before[len(before)-1].op == opUnwindIf
			s.resumed = s.resumed || followsCall
		}
	}
	return true
}

// setsPC reports whether two consecutive instructions set localPC to a constant.
func setsPC(value, set instruction) bool {
	return value.op == opConst && value.arg >= 0 && set.is(opSet, localPC)
}

// cut splits code after its first segment. It replaces the branches that leave this segment with opJump,
// opJumpIf and opUnwindIf. following is the number of later segments. cut overwrites code.
func (d dispatch) cut(code []instruction, following int) (out, rest []instruction, ok bool) {
	out, depth := code[:0], 0
	for n, i := range code {
		beforeLast, last := len(out)-2, len(out)-1 // indexes in out
		// For a branch that leaves the segment, outer says which block around all segments it
		// targets.
		switch outer := i.arg - depth - following; {
		case i.op == opEnd && depth == 0:
			return out, code[n+1:], true
		// An "if" that has only a jump becomes a conditional jump.
		case i.op == opEnd && beforeLast >= 0 && out[beforeLast].is(opIf, void) && out[last].op == opJump:
			i = instruction{op: opJumpIf, arg: out[last].arg}
			out = out[:beforeLast]
			depth--
		case i.op == opEnd:
			depth--
		case i.op == opBlock, i.op == opLoop, i.op == opIf:
			depth++
		case i.op == opBrTable:
			return nil, nil, false
		case i.op != opBr && i.op != opBrIf, i.arg < depth: // stays in the segment
		case outer < 0:
			return nil, nil, false
		// Setting localPC to a constant and branching to the outer loop is a jump.
		case i.op == opBr && outer == d.loop && beforeLast >= 0 && setsPC(out[beforeLast], out[last]):
			pc := min(out[beforeLast].arg, len(d.table)-1) // the last entry is the table's default
			i = instruction{op: opJump, arg: d.table[pc]}
			out = out[:beforeLast]
		case i.op == opBrIf && outer == d.unwind:
			i = instruction{op: opUnwindIf}
		default:
			return nil, nil, false
		}
		out = append(out, i)
	}
	return nil, nil, false
}
