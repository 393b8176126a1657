package wasm

import (
	"crypto/sha256"
	"slices"

	"peerlab.example/peerlab/internal/sim/goabi"
)

// A core is a compiled module that many versions of a program share. Addresses differ between
// versions, so its functions read them from a table in memory, the pool. Each function has a slot
// in the pool for each address in its code, and then one for its own address.
const (
	// The pool takes the place of the marks, the bytes with which a module that is not a core
	// records that a function has run.
	poolBegin = firstMark
	slot      = 4 // bytes
)

// Gap returns how many bytes at the beginning of the memory the program does not use. The marks or
// the pool are stored there.
func (m *Module) Gap() int {
	gap := goabi.UnusedPerFunction * len(m.bodies)
	for _, d := range m.data {
		gap = min(gap, d.at)
	}
	return max(endOfMarks, gap)
}

// resumePointMask selects the bits of a code address that name a place in its function.
const resumePointMask = 1<<goabi.PlaceBits - 1

// entry returns the address of function n, as Go's runtime knows it.
func entry(n int) int { return (goabi.FirstEntry + n) << goabi.PlaceBits }

// isAddressIn reports whether an instruction is an address in function n.
func isAddressIn(n int, i instruction) bool {
	return i.op == opConst64 && i.arg&^resumePointMask == entry(n)
}

// mayMove reports whether an instruction of function n looks like the address of data or of a
// function. A mistake only costs time, because each version fills the pool with its own values.
// A constant after opExtend stays in the code: it is an offset, and optimize needs its value.
func (m *Module) mayMove(n int, previousOp byte, i instruction) bool {
	wideConstant := i.op == opConst64 && previousOp != opExtend
	constantInStart := i.op == opConst && m.names[n] == goabi.Start
	isData := i.arg < entry(0) // the addresses of functions begin there
	isEntry := i.arg < 1<<32 && i.arg&resumePointMask == 0
	lowest := min(1<<16, goabi.UnusedPerFunction*len(m.bodies)) // a small program has its first data below 64 KiB
	return (wideConstant || constantInStart) && i.arg >= lowest && (isData || isEntry)
}

// funcFingerprint describes a function without its addresses, so that it can be recognized in
// another version of the program.
type funcFingerprint struct {
	form      [sha256.Size]byte // a checksum of all but the addresses
	addresses []int
	calls     []int // the functions that it calls directly
}

// fingerprint describes function n without its addresses. coreIndex maps each function to its
// number in the core, or to notInCore.
func (m *Module) fingerprint(n int, coreIndex []int) (o funcFingerprint) {
	r := &reader{rest: m.bodies[n]}
	r.locals()
	w := append(make(writer, 0, len(m.bodies[n])), r.since(m.bodies[n])...)
	w.number(m.types[len(m.imports)+n])
	// The checksum has a placeholder for each value that may move. Each begins with opJump, opBase or
	// opRaw, which no real code has.
	for before := byte(0); len(r.rest) > 0; {
		from := r.rest
		i := instruction{op: r.byte()}
		i.arg = r.argument(i.op)
		switch callee := i.arg - len(m.imports); {
		case isAddressIn(n, i):
			w.with(opJump, i.arg&resumePointMask)
		case m.mayMove(n, before, i):
			if !slices.Contains(o.addresses, i.arg) {
				o.addresses = append(o.addresses, i.arg)
			}
			w.op(opBase)
			w.with(i.op, slices.Index(o.addresses, i.arg))
		case i.op == opCall && callee >= 0 && callee < len(coreIndex):
			w.with(opRaw, coreIndex[callee]+1) // notInCore becomes 0
			o.calls = append(o.calls, callee)
		default:
			w.op(r.since(from)...)
		}
		before = i.op
	}
	o.form = sha256.Sum256(w)
	return o
}

// pooled returns function n, which reads its addresses from the slots at pool. It returns nil if the
// function has an unknown instruction, or an address that is not in addresses.
func (m *Module) pooled(n int, addresses []int, pool int) []byte {
	r := &reader{rest: m.optimize(m.bodies[n])}
	locals, groups, variables := r.locals()
	code := m.instructions(r)
	if r.failed {
		return nil
	}
	// The function gets two more variables: zero is always 0, and self has its address. wazero
	// remembers the bounds that it has checked for a variable, so slots are read at offsets from
	// zero.
	zero := m.signatures[m.types[len(m.imports)+n]].params + variables
	self := zero + 1
	var w writer
	readSlot := func(i int) {
		w.with(opGet, zero)
		w.op(opLoadHalf64, 2) // aligned to 2^2 bytes
		w.number(pool + slot*i)
	}
	w.number(groups + 2)
	w.op(locals...)
	w.op(1, i32, 1, i64) // declares zero and self
	if len(addresses) > 0 || slices.ContainsFunc(code, func(i instruction) bool { return isAddressIn(n, i) }) {
		readSlot(len(addresses)) // the last slot, so wazero checks no bounds for the others
		w.with(opSet, self)
	}
	for k, i := range code {
		before := code[max(k-1, 0)].op
		switch {
		case isAddressIn(n, i):
			w.with(opGet, self)
			w.signed(opConst64, i.arg&resumePointMask)
			w.op(opAdd64)
		case m.mayMove(n, before, i):
			at := slices.Index(addresses, i.arg)
			if at < 0 {
				return nil
			}
			readSlot(at)
			if i.op == opConst {
				w.op(opWrap)
			}
		// Assign zero to itself. Otherwise, wazero forgets its bounds at the end of a block.
		case i.op == opEnd && k < len(code)-1 && len(addresses) > 0:
			w.op(opEnd)
			w.with(opGet, zero)
			w.with(opSet, zero)
		default:
			w.op(i.raw...)
		}
	}
	return w
}

// pooledStub returns a placeholder for a function of a core. It asks the host to compile the real
// function, through the import with the index load, and then calls it. The slot at pool has the
// address of that function. In Go, the stub would be:
//
//	index := upperHalf(slot)
//	load(index-FirstEntry, LoadSize)
//	return table[index](localPC)
func pooledStub(load, pool int) []byte {
	const index = 1        // the variable with its place in the table
	w := writer{1, 1, i32} // declares that variable
	w.op(opGet, localPC)   // the argument of the final call
	// The upper half of the function's address is its place in the table.
	w.op(opConst, 0, opLoadShort, 1)
	w.number(pool + goabi.PlaceBits/8)
	w.op(opTee, index)
	w.constant(goabi.FirstEntry)
	w.op(opSub)
	w.constant(-1) // LoadSize
	w.with(opCall, load)
	w.op(opDrop, opGet, index, opCallIndirect, goSignature, 0, opEnd)
	return w
}
