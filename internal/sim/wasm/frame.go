package wasm

import "slices"

// This file is a pass that removes bounds checks from accesses to a function's stack frame. Go's
// compiler reloads the stack pointer after each call, so wazero repeats these checks.
//
// To switch goroutines on WebAssembly, Go returns from all their functions. Later it calls them
// again, and localPC tells each where to continue. A stack moves only in between, so a frame keeps
// its address from a function's entry to its return. This pass therefore computes the lowest address
// of the frame once, in a new variable called base, and reads the highest address. Then wazero knows
// that all addresses between them are valid. base is one return address below the frame.
//
// The pass works on segments, which are runs of code that jumps enter only at the beginning.

// rebaseFrame rewrites all segments to use the variable base, and writes the code that sets it. It changes
// nothing and returns false if the function uses the stack pointer in an unusual way.
func (f *funcRewriter) rebaseFrame(base int) bool {
	// The first segment makes room for the frame, so a trial run of it measures the frame's size.
	trial := frameRebaser{Module: f.Module, base: base}
	if !trial.run(f.segments[0].code) {
		return false
	}
	size := -trial.end() // the stack grows downwards
	// Between segments, the stack pointer must be at the bottom of the frame.
	unbalanced := func(sp int) bool { return sp != returnAddressSize }
	all, highest := slices.Clone(f.segments), 0
	for s := range all {
		r := frameRebaser{Module: f.Module, base: base, sp: returnAddressSize}
		if s == 0 {
			r.sp += size
		}
		if size < 0 || !r.run(all[s].code) || slices.ContainsFunc(r.exits, unbalanced) {
			return false
		}
		all[s].code, highest = r.out, max(highest, r.highest)
	}
	f.segments, f.base, f.highest = all, base, highest
	// Write this code. Only a new call, which enters the first segment, has no frame yet.
	//
	//	base = SP - (localPC < start of segment 1 ? size + returnAddressSize : returnAddressSize)
	f.op(opGlobalGet, globalSP)
	f.constant(size + returnAddressSize) // in the first segment
	f.constant(returnAddressSize)        // in the others
	f.op(opGet, localPC)
	f.constant(all[1].pc)
	f.op(opLess, opSelect, opSub)
	f.with(opSet, base)
	f.checkFrameBounds()
	return true
}

// checkFrameBounds checks the bounds of the whole frame. It costs nothing where wazero knows them.
func (f *funcRewriter) checkFrameBounds() {
	const widest = 8 // bytes of a load or store
	f.with(opGet, f.base)
	f.op(opLoadByte, 0)
	f.number(f.highest + widest - 1)
	f.op(opDrop)
}

// reassignBase assigns base to itself. Without that, wazero forgets the bounds of base at the end of a block.
func (f *funcRewriter) reassignBase() {
	if f.base > 0 {
		f.with(opGet, f.base)
		f.with(opSet, f.base)
	}
}

// frameRebaser rewrites a segment, so that it uses base instead of localSP.
type frameRebaser struct {
	*Module
	base     int
	sp       int  // how far the stack pointer is above base
	dead     bool // whether the current instruction is unreachable
	operands []operand
	blocks   []int // sp at the beginning of each open block
	moved    int   // the length of out after the latest change of the stack pointer
	w        writer

	out     []instruction
	exits   []int // sp at each exit to another segment
	highest int   // the largest offset from base in a load or a store
}

// operand is a value on the stack of WebAssembly.
type operand struct {
	pointer bool // whether it is an address in the frame
	at, sp  int  // for a pointer: the index of its instruction in out, and its distance from base
}

// run rewrites a segment into r.out. It returns false if the segment uses the stack pointer in an
// unusual way.
func (r *frameRebaser) run(code []instruction) bool {
	r.out, r.moved = make([]instruction, 0, len(code)), -1
	for len(code) > 0 {
		n := r.move(code)
		if n == 0 {
			n = r.step(code[0], code[1:])
		}
		if n == 0 {
			return false
		}
		code = code[n:]
	}
	if !r.dead {
		r.exits = append(r.exits, r.sp)
	}
	return true
}

// end returns the value of sp at the segment's last exit. It returns 0 if the segment has no exit.
func (r *frameRebaser) end() int {
	if len(r.exits) == 0 {
		return 0
	}
	return r.exits[len(r.exits)-1]
}

// written takes the bytes out of r.w, and returns them as one instruction. To save allocations,
// instructions share a buffer: r.w continues after these bytes, until little room is left.
func (r *frameRebaser) written(op byte) instruction {
	i := instruction{op: op, raw: r.w}
	r.w = r.w[len(r.w):]
	if cap(r.w) < 16 {
		r.w = make(writer, 0, 128)
	}
	return i
}

// writeAddress writes the address at a distance from base.
func (r *frameRebaser) writeAddress(distance int) {
	r.w.with(opGet, r.base)
	if distance != 0 {
		r.w.constant(distance)
		r.w.op(opAdd)
	}
}

// variableOffset recognizes the address of a variable in the frame, which the compiler computes with 64
// bits. code begins after the instruction that gets the stack pointer. The results are the variable's
// offset and the number of instructions that compute it, or zeros.
func variableOffset(code []instruction) (offset, n int) {
	switch {
	case len(code) < 4 || code[0].op != opExtend:
	case code[1].op == opWrap:
		return 0, 2
	case code[1].op == opConst64 && code[2].op == opAdd64 && code[3].op == opWrap && code[1].arg>>30 == 0: // from 0 to 1 GiB
		return code[1].arg, 4
	}
	return 0, 0
}

// move rewrites a change of the stack pointer by a constant, if code begins with one. It returns the
// number of instructions that it has used, or 0 if code begins with something else.
func (r *frameRebaser) move(code []instruction) int {
	const length = 5
	if len(code) < length {
		return 0
	}
	get, amount, arithmetic, setLocal, setGlobal := code[0], code[1], code[2], code[3], code[4]
	if !get.is(opGet, localSP) || amount.op != opConst || !setLocal.is(opTee, localSP) || !setGlobal.is(opGlobalSet, globalSP) {
		return 0
	}
	switch arithmetic.op {
	case opAdd:
		r.sp += amount.arg
	case opSub:
		r.sp -= amount.arg
	default:
		return 0
	}
	if r.moved == len(r.out) {
		r.out = r.out[:r.moved-1] // drop the previous change, which nothing has used
	}
	r.writeAddress(r.sp)
	r.w.op(opGlobalSet, globalSP)
	r.out = append(r.out, r.written(opRaw))
	r.moved = len(r.out)
	return length
}

// step rewrites an instruction. It returns the number of instructions that it has used, or 0 if the
// instruction is unusual.
func (r *frameRebaser) step(i instruction, next []instruction) int {
	takes, leaves := r.stackEffect(i)
	if takes > len(r.operands) {
		return 0
	}
	used, result := 1, operand{}
	taken := r.operands[len(r.operands)-takes:]
	r.operands = r.operands[:len(r.operands)-takes]
	switch {
	case i.is(opGet, localSP):
		offset, n := variableOffset(next)
		r.writeAddress(r.sp + offset)
		i = r.written(opRaw)
		result = operand{pointer: true, at: len(r.out), sp: r.sp + offset}
		used += n
	// This is a load or store in the frame. Its address becomes base, and its offset grows instead.
	case i.op >= opLoad && i.op <= opLastStore && taken[0].pointer && taken[0].sp >= 0:
		r.w.with(opGet, r.base)
		r.out[taken[0].at] = r.written(opBase)
		offset := i.arg + taken[0].sp
		r.w.op(i.raw[:2]...) // the opcode and the alignment
		r.w.number(offset)
		i, r.highest = r.written(opRaw), max(r.highest, offset)
	case i.op == opCall || i.op == opCallIndirect:
		reloadsSP := len(next) >= 2 && next[0].is(opGlobalGet, globalSP) && next[1].is(opSet, localSP)
		if !reloadsSP {
			return 0
		}
		if i.op == opCallIndirect || r.types[i.arg] == goSignature { // the callee removes its return address
			r.sp += returnAddressSize
		}
		used += 2 // drop the reload
	case i.is(opSet, localSP), i.is(opTee, localSP), i.is(opGlobalSet, globalSP):
		return 0
	default:
		if !r.follow(i) {
			return 0
		}
	}
	r.out = append(r.out, i)
	if leaves > 0 {
		r.operands = append(r.operands, result)
	}
	return used
}

// follow tracks blocks and jumps. It returns false if it loses track of the stack pointer.
func (r *frameRebaser) follow(i instruction) bool {
	switch i.op {
	case opElse, opLoop, opBr, opBrIf:
		return false
	case opBlock, opIf:
		r.blocks = append(r.blocks, r.sp)
		return i.arg == void && !r.dead
	case opEnd:
		before := r.blocks[len(r.blocks)-1] // dispatch.cut has matched each end with a block
		if !r.dead && r.sp != before {
			return false
		}
		r.sp, r.dead, r.blocks = before, false, r.blocks[:len(r.blocks)-1]
	case opJump, opJumpIf:
		r.exits, r.dead = append(r.exits, r.sp), r.dead || i.op == opJump
		return i.arg != 0 // the first segment would make room for the frame again
	case opReturn, opUnreachable:
		r.dead = true
	}
	return true
}
