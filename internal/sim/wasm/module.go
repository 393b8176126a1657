// Package wasm rewrites modules from Go's linker, so that wazero compiles them sooner and makes
// faster code of them. A rewritten program does exactly what the original does.
//
//	m := wasm.Parse(program)
//	program = m.With(m.Code(nil))
//
// The passes rely on the code that one version of Go's compiler writes. Modules of other versions
// and functions with an unusual form stay as they are.
package wasm

import (
	"bytes"
	"slices"
)

// knownGo is the version of Go whose code the passes understand. Before changing it, compare
// cmd/internal/obj/wasm and cmd/link/internal/wasm of both versions.
const knownGo = "go1.26"

// The IDs of sections.
const (
	customSection, typeSection, importSection, functionSection = 0, 1, 2, 3
	exportSection, elementSection, codeSection                 = 7, 9, 10
)

// Module is a parsed program.
type Module struct {
	original []byte
	known    bool // whether the passes understand it
	sections []section

	signatures []signature
	types      []int // the index in signatures of each function, imports first
	imports    []string
	bodies     [][]byte // of the functions after the imports
	names      []string // of the same functions

	deferReturn, sigpanic int // the indexes of these functions of the runtime, or -1
}

type section struct {
	id   byte
	body []byte
}

// signature is the type of a function.
type signature struct {
	params, results int
	raw             []byte
}

// Parse reads a module. If it is malformed, the passes leave it alone, and the compiler explains it.
func Parse(program []byte) *Module {
	m := &Module{original: program}
	r := reader{rest: program}
	r.take(len(header))
	for len(r.rest) > 0 && !r.failed {
		s := section{id: r.byte(), body: r.sized()}
		m.sections = append(m.sections, s)
		r.failed = r.failed || !m.read(s)
	}
	m.known = m.known && !r.failed && len(m.types) == len(m.imports)+len(m.bodies) && len(m.names) == len(m.bodies) &&
		!slices.ContainsFunc(m.types, func(t int) bool { return t >= len(m.signatures) })
	m.deferReturn, m.sigpanic = m.index("runtime.deferreturn"), m.index("runtime.sigpanic")
	return m
}

// index returns the index of a function, or -1.
func (m *Module) index(name string) int {
	if n := slices.Index(m.names, name); n >= 0 {
		return len(m.imports) + n
	}
	return -1
}

const header = "\x00asm\x01\x00\x00\x00"

// read reports whether a section is well formed.
func (m *Module) read(s section) bool {
	r := &reader{rest: s.body}
	switch s.id {
	case typeSection:
		for range r.count() {
			from := r.rest
			r.byte()
			params, results := len(r.sized()), len(r.sized())
			m.signatures = append(m.signatures, signature{params, results, r.since(from)})
		}
	case importSection: // Go imports only functions
		for range r.count() {
			r.sized()
			m.imports = append(m.imports, string(r.sized()))
			r.byte()
			m.types = append(m.types, r.number())
		}
	case functionSection:
		for range r.count() {
			m.types = append(m.types, r.number())
		}
	case codeSection:
		for range r.count() {
			m.bodies = append(m.bodies, r.sized())
		}
	case customSection:
		m.readCustom(r)
	}
	return !r.failed
}

func (m *Module) readCustom(r *reader) {
	switch string(r.sized()) {
	case "producers": // begins with the language and its version
		r.number()
		r.sized()
		r.number()
		r.sized()
		m.known = bytes.HasPrefix(r.sized(), []byte(knownGo))
	case "name": // has the name of each function after the imports, in their order
		r.byte()
		r.number()
		for range r.count() {
			r.number()
			m.names = append(m.names, string(r.sized()))
		}
	}
}

// Known reports whether the passes understand the module.
func (m *Module) Known() bool { return m.known }

// Code returns a better code section for With, or nil if the module is not known. See Usage for
// the meaning of u, which may be nil.
func (m *Module) Code(u *Usage) []byte {
	if !m.known {
		return nil
	}
	w := make(writer, 0, len(m.original))
	w.number(len(m.bodies))
	marks, load := m.marks(), slices.Index(m.imports, loadImport)
	for n, body := range m.bodies {
		switch {
		case u == nil || load < 0 || marks[n] == 0 || u.Used[m.names[n]]:
			w.sized(m.tidy(body))
		case len(u.Used) > 0 && m.standsAlone(body):
			w.sized(stub(load, n))
		default:
			w.sized(marked(m.tidy(body), marks[n]))
		}
	}
	return w
}

// With returns the module with a result of Code. It also exports the table, which Part needs.
func (m *Module) With(code []byte) []byte {
	if !m.known {
		return m.original
	}
	w := append(make(writer, 0, len(m.original)), header...)
	for _, s := range m.sections {
		switch s.id {
		case codeSection:
			s.body = code
		case exportSection:
			r, exports := reader{rest: s.body}, writer{}
			exports.number(r.number() + 1)
			exports.op(r.rest...)
			exports.sized([]byte(tableName))
			exports.op(kindTable, 0)
			s.body = exports
		}
		w.section(s.id, s.body)
	}
	return w
}
