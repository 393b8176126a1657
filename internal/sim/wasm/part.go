package wasm

import (
	"fmt"
	"slices"

	"peerlab.example/peerlab/internal/sim/goabi"
)

// Functions that seldom run are left out of a program's main module, to save compile time. A part
// is a small module that adds such functions to a running process, by writing them into its
// function table.

// Part returns the name of function n, and a module that puts it into the table of a process. The
// module imports that table, the memory, and the global variables from the main module, which
// Module.With returns.
func (m *Module) Part(n int) (name string, module []byte, err error) {
	if !m.supported || n >= len(m.bodies) || !m.canBePart(m.bodies[n]) {
		return "", nil, fmt.Errorf("the program has no function %d that can be compiled alone", n)
	}
	return m.names[n], m.part([]int{n}, nil, nil), nil
}

// part returns a module with the given functions, which must have the usual signature of Go
// functions. start and pool are set only for the part that completes a core; see core.go. Such a
// part writes pool, the addresses of this version's data and code, into the memory, and runs the
// code in start.
func (m *Module) part(functions []int, start, pool []byte) []byte {
	var types, declared, elements, code, names writer
	completesCore := start != nil
	count := len(functions)
	elements.number(count)
	names.number(count)
	if completesCore {
		count++
	}
	declared.number(count)
	code.number(count)
	needed := []int{goSignature} // the signatures that the part uses
	for i, n := range functions {
		declared.op(0) // the index of goSignature in needed
		code.sized(m.withIndirectCalls(m.optimize(m.bodies[n]), &needed))
		elements.segment(goabi.FirstEntry + n)
		elements.with(1, i) // a list of one function, with the index i
		names.number(i)
		names.sized([]byte(m.names[n]))
	}
	types.number(len(needed) + 1)
	for _, t := range needed {
		types.op(m.signatures[t].raw...)
	}
	types.op(0x60, 0, 0) // of start: no parameters, no results
	if completesCore {
		declared.number(len(needed))
		code.sized(start)
	}

	w := writer(header)
	w.section(typeSection, types)
	w.section(importSection, partImports())
	w.section(functionSection, declared)
	if completesCore {
		var startIndex writer
		startIndex.number(len(functions))
		w.section(startSection, startIndex)
	}
	w.section(elementSection, elements)
	w.section(codeSection, code)
	if completesCore {
		data := writer{1} // one segment
		data.segment(poolBegin)
		data.sized(pool)
		w.section(dataSection, data)
	}
	custom := writer("\x04name") // the section's name, after its length
	custom.section(1, names)     // of functions
	w.section(customSection, custom)
	return w
}

// segment begins a segment for the only table or memory, with its place there.
func (w *writer) segment(at int) {
	w.op(0)
	w.constant(at)
	w.op(opEnd)
}

func partImports() (w writer) {
	const mutable = 1
	add := func(name string, kind ...byte) {
		w.sized([]byte("program"))
		w.sized([]byte(name))
		w.op(kind...)
	}
	w.number(2 + goabi.Globals)
	add(tableName, kindTable, funcref, 0, 0) // no maximum size, and a minimum of 0
	add("memory", kindMemory, 0, 0)
	for i, t := range []byte(goabi.GlobalTypes) {
		add(GlobalName(i), kindGlobal, t, mutable)
	}
	return w
}

// withIndirectCalls rewrites a function to make all its calls through the table. It adds the types of these calls
// to needed, and names them by their place there.
func (m *Module) withIndirectCalls(body []byte, needed *[]int) writer {
	r := &reader{rest: body}
	r.locals()
	w := writer(slices.Clone(r.since(body)))
	for _, i := range m.instructions(r) {
		t := i.arg // a signature for opCallIndirect, but a function for opCall
		switch {
		case i.op == opCall:
			w.constant(goabi.FirstEntry + i.arg - len(m.imports))
			t = m.types[i.arg]
		case i.op != opCallIndirect:
			w.op(i.raw...)
			continue
		}
		if !slices.Contains(*needed, t) {
			*needed = append(*needed, t)
		}
		w.with(opCallIndirect, slices.Index(*needed, t))
		w.op(0) // the table
	}
	return w
}
