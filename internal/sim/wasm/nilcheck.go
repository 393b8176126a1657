package wasm

import "slices"

// Go's compiler writes a complete call of sigpanic for each nil check. These calls differ only in their
// return address, and never return. So all checks of a function can share one call at its end.

// nilCheck is the code that follows the test of a pointer.
var nilCheck = []instruction{
	{op: opIf, arg: void},
	{op: opGet, arg: localSP}, {op: opConst, arg: returnAddressSize}, {op: opSub}, {op: opTee, arg: localSP}, {op: opGlobalSet},
	{op: opGet, arg: localSP}, {op: opConst64}, {op: opStore64},
	{op: opConst}, {op: opCall}, {op: opGlobalGet}, {op: opSet, arg: localSP}, {op: opUnwindIf},
	{op: opEnd},
}

// The places of the return address and of the call in nilCheck.
const nilCheckAddress, nilCheckCall = 7, 10

// isNilCheck reports whether code begins with nilCheck.
func (f *funcRewriter) isNilCheck(code []instruction) bool {
	if len(code) < len(nilCheck) || !code[nilCheckCall].is(opCall, f.sigpanic) {
		return false
	}
	return slices.EqualFunc(code[:len(nilCheck)], nilCheck, func(i, want instruction) bool {
		return i.op == want.op && (i.arg == want.arg || i.op == opConst64 || i.op == opCall)
	})
}

// shareNilChecks replaces each nilCheck with the pseudo-instruction opPanicIf, which keeps only its
// return address. It overwrites code.
func (f *funcRewriter) shareNilChecks(code []instruction) []instruction {
	out := code[:0]
	for len(code) > 0 {
		i, n := code[0], 1
		if i.op == opIf && f.isNilCheck(code) {
			i, n = instruction{op: opPanicIf, raw: code[nilCheckAddress].raw}, len(nilCheck)
			if f.panicsAt == 0 {
				f.panicsAt = f.variable(i64)
			}
		}
		out, code = append(out, i), code[n:]
	}
	return out
}

// panicIf writes the real code for an opPanicIf. That stores the return address in the variable
// panicsAt, and branches to the shared call if the pointer is nil.
func (f *funcRewriter) panicIf(i instruction) {
	f.op(i.raw...)
	f.with(opSet, f.panicsAt)
	f.with(opBrIf, f.depth-panicDepth)
}

// sharedPanic writes the call of sigpanic.
func (f *funcRewriter) sharedPanic() {
	f.op(opGlobalGet, globalSP, opConst, returnAddressSize, opSub, opTee, localSP, opGlobalSet, globalSP, opGet, localSP)
	f.with(opGet, f.panicsAt)
	f.op(opStore64, 3, 0, opConst, 0)
	f.with(opCall, f.sigpanic)
	f.with(opBrIf, f.depth-unwindDepth)
}
