package wasm

import (
	"fmt"
	"slices"

	"peerlab.example/peerlab/internal/sim/goabi"
)

const (
	tableName = "table" // under which With exports the table

	kindFunction, kindTable, kindMemory, kindGlobal = 0, 1, 2, 3 // of imports and exports
)

// GlobalName returns the name under which With exports a global variable.
func GlobalName(i int) string { return fmt.Sprint("global", i) }

// With returns the module that a simulated machine runs. Its code section is code, or the original
// one if code is nil. It has no data section, so the caller must initialize each instance with the
// result of Memory. It also exports the global variables, the function goabi.ResumeLoop and the
// function table. The host needs these to copy a paused process, and to add functions that it
// compiles on demand.
func (m *Module) With(code []byte) []byte {
	w := append(make(writer, 0, len(m.original)), header...)
	for _, s := range m.sections {
		switch {
		case s.id == dataSection:
			continue
		case s.id == codeSection && code != nil:
			s.body = code
		case s.id == exportSection:
			s.body = m.moreExports(s.body)
		}
		w.section(s.id, s.body)
	}
	return w
}

// moreExports adds the exports of With to an export section.
func (m *Module) moreExports(section []byte) (w writer) {
	r := reader{rest: section}
	count, exports := r.number(), writer(slices.Clone(r.rest))
	add := func(name string, kind byte, index int) {
		exports.sized([]byte(name))
		exports.with(kind, index)
		count++
	}
	// Functions are compiled on demand only for supported versions of Go.
	if m.supported {
		add(tableName, kindTable, 0)
	}
	add(goabi.ResumeLoop, kindFunction, m.index(goabi.ResumeLoop))
	for i := range goabi.Globals {
		add(GlobalName(i), kindGlobal, i)
	}
	w.number(count)
	return append(w, exports...)
}

// dataSegment is a part of the initial memory.
type dataSegment struct {
	at    int
	bytes []byte
}

// readData reads the data section.
func (m *Module) readData(r *reader) {
	for range r.count() {
		memory, op, at, end := r.byte(), r.byte(), r.number(), r.byte()
		if memory != 0 || op != opConst || end != opEnd {
			r.fail()
		}
		m.data = append(m.data, dataSegment{at, r.sized()})
	}
}

// Memory returns the initial memory of the program, up to the end of its data.
func (m *Module) Memory() []byte {
	size := 0
	for _, d := range m.data {
		size = max(size, d.at+len(d.bytes))
	}
	memory := make([]byte, size)
	for _, d := range m.data {
		copy(memory[d.at:], d.bytes)
	}
	return memory
}
