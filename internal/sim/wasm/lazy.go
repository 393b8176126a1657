package wasm

import (
	"fmt"
	"slices"

	"peerlab.example/peerlab/internal/sim/goabi"
)

// Usage tells Code which functions are worth compiling in advance, because most functions of a
// program never run.
//
// While Used is empty, Code keeps all functions, and each one leaves a mark in the memory when it runs.
// Otherwise, the functions that are not in Used become stubs. A stub calls the import random_get
// with the number of its function and LoadSize. The host must then instantiate the Part with that
// number. Stubs share an import, since another import would change the index of every function.
type Usage struct {
	Used map[string]bool // by name
}

const (
	// LoadSize is the size with which a stub calls random_get. No buffer is that large.
	LoadSize   = 1<<32 - 1
	loadImport = "random_get"

	// Each mark is a byte in a part of the memory that the program does not use.
	firstMark, endOfMarks = goabi.FirstUnused, goabi.EndOfUnused
)

// marks returns the address of each function's mark, or 0 if the function is always compiled.
// Neighbours share a mark if there is not enough room.
func (m *Module) marks() []int {
	// A stub would save nothing for a small function. The runtime is called so often that marks would
	// slow it down.
	const small = 200
	var chosen []int
	for n, body := range m.bodies {
		if len(body) > small && m.types[len(m.imports)+n] == ordinary && !goabi.InRuntime(m.names[n]) {
			chosen = append(chosen, n)
		}
	}
	marks := make([]int, len(m.bodies))
	for i, n := range chosen {
		marks[n] = firstMark + i*(endOfMarks-firstMark)/len(chosen)
	}
	return marks
}

// marked returns the body of a function with code in front that sets the byte at the address mark.
func marked(body []byte, mark int) []byte {
	r := reader{rest: body}
	r.locals()
	w := writer(slices.Clone(r.since(body)))
	w.constant(mark)
	w.op(opConst, 1, opStoreByte, 0, 0)
	return append(w, r.rest...)
}

// markedFunctions returns the names of the functions for each mark.
func (m *Module) markedFunctions() map[int][]string {
	names := map[int][]string{}
	for n, mark := range m.marks() {
		if mark > 0 {
			names[mark] = append(names[mark], m.names[n])
		}
	}
	return names
}

// standsAlone reports whether a function can be a Part. It cannot if it calls an import, because
// imports are not in the table.
func (m *Module) standsAlone(body []byte) bool {
	r := &reader{rest: body}
	r.locals()
	for len(r.rest) > 0 {
		op := r.byte()
		arg := r.argument(op)
		if op == opCall && (arg < len(m.imports) || arg >= len(m.types)) || op == opCallIndirect && arg >= len(m.signatures) {
			return false
		}
	}
	return !r.failed
}

// stub returns a function that asks the host to load function n, and then calls it. load is the index
// of loadImport.
func stub(load, n int) []byte {
	w := writer{0} // no variables
	w.constant(n)
	w.constant(-1) // LoadSize
	w.with(opCall, load)
	w.op(opDrop, opGet, localPC)
	w.constant(goabi.FirstEntry + n)
	w.op(opCallIndirect, ordinary, 0, opEnd)
	return w
}

// Part returns the name of function n, and a module that puts it into the table of a process. The
// module imports that table, the memory, and the global variables from the result of With.
func (m *Module) Part(n int) (name string, module []byte, err error) {
	if !m.known || n >= len(m.bodies) || !m.standsAlone(m.bodies[n]) {
		return "", nil, fmt.Errorf("the program has no function %d that can be compiled alone", n)
	}
	body, types := m.indirect(m.tidy(m.bodies[n]))
	const funcref, mutable = 0x70, 1
	var imports, element, code writer
	add := func(name string, kind ...byte) {
		imports.sized([]byte("program"))
		imports.sized([]byte(name))
		imports.op(kind...)
	}
	imports.number(2 + goabi.Globals)
	add(tableName, kindTable, funcref, 0, 0)
	add("memory", kindMemory, 0, 0)
	for i, t := range []byte(goabi.GlobalTypes) {
		add(GlobalName(i), kindGlobal, t, mutable)
	}
	element.op(1, 0) // one segment, for the first table
	element.constant(goabi.FirstEntry + n)
	element.op(opEnd, 1, 0) // one function, the first
	code.number(1)
	code.sized(body)

	w := writer(header)
	w.section(typeSection, types)
	w.section(importSection, imports)
	w.section(functionSection, []byte{1, ordinary})
	w.section(elementSection, element)
	w.section(codeSection, code)
	return m.names[n], w, nil
}

// indirect rewrites a function to make all its calls through the table. It also returns a type section
// for these calls.
func (m *Module) indirect(body []byte) (w, types writer) {
	r := &reader{rest: body}
	r.locals()
	w = slices.Clone(r.since(body))
	needed := []int{ordinary}
	for _, i := range m.instructions(r) {
		t := i.arg
		switch {
		case i.op == opCall:
			w.constant(goabi.FirstEntry + i.arg - len(m.imports))
			t = m.types[i.arg]
		case i.op != opCallIndirect:
			w.op(i.raw...)
			continue
		}
		if !slices.Contains(needed, t) {
			needed = append(needed, t)
		}
		w.with(opCallIndirect, slices.Index(needed, t))
		w.op(0) // the table
	}
	types.number(len(needed))
	for _, t := range needed {
		types.op(m.signatures[t].raw...)
	}
	return w, types
}
