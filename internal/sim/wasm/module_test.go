package wasm

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"testing"
)

// looping is a function as Go's compiler writes it. It has a frame, and calls itself in a loop.
var looping = slices.Concat([]byte{
	1, 1, i32, opGlobalGet, globalSP, opSet, localSP,
	opBlock, void, opLoop, void, opBlock, void, opBlock, void, opBlock, void,
	opGet, localPC, opBrTable, 2, 0, 1, 2, opEnd,
	opGet, localSP, opConst, 16, opSub, opTee, localSP, opGlobalSet, globalSP, opEnd,
	opGet, localSP, opConst, 8, opSub, opTee, localSP, opGlobalSet, globalSP,
	opGet, localSP, opConst, 2, opStore, 2, 0,
	opConst, 0, opCall, 1, opGlobalGet, globalSP, opSet, localSP, opBrIf, 2, opEnd,
	opConst, 1, opSet, localPC, opBr, 0,
}, make([]byte, 200), []byte{opEnd, opUnreachable, opEnd, opConst, 1, opEnd})

// program returns a module with one function.
func program(version string, body []byte) []byte {
	list := func(first byte, items ...string) writer {
		w := writer{first}
		for _, item := range items {
			w.sized([]byte(item))
		}
		return w
	}
	w := writer(header)
	w.section(typeSection, []byte{2, 0x60, 1, i32, 1, i32, 0x60, 2, i32, i32, 1, i32})
	w.section(importSection, append(list(1, "wasi", loadImport), 0, 1))
	w.section(functionSection, []byte{1, ordinary})
	w.section(exportSection, []byte{0})
	w.section(codeSection, list(1, string(body)))
	w.section(customSection, slices.Concat([]byte("\x09producers"), list(1, "language"), list(1, "Go", version)))
	w.section(customSection, slices.Concat([]byte("\x04name\x01\x0c\x01"), list(1, "main.loop")))
	w.section(customSection, []byte("\x01x\xc1\x07\xe6\xd6\x18\xe6path\texample.com/loop\n"))
	return w
}

func TestWhatStaysAsItIs(t *testing.T) {
	t.Parallel()
	const simd = 0xfd
	for name, c := range map[string]struct {
		version string
		body    []byte
		stays   bool
	}{
		"ordinary":            {knownGo + ".3", looping, false},
		"unknown Go":          {"go1.99.0", looping, true},
		"unknown instruction": {knownGo, bytes.Replace(looping, []byte{0, 0, 0}, []byte{0, simd, 0}, 1), true},
		"computed jump":       {knownGo, bytes.Replace(looping, []byte{opConst, 1, opSet}, []byte{opGet, 1, opSet}, 1), true},
	} {
		m := Parse(program(c.version, c.body))
		if got := bytes.Contains(m.With(m.Code(nil)), c.body); got != c.stays {
			t.Errorf("%s: the function stays: got %t, want %t", name, got, c.stays)
		}
	}
}

// TestDamagedModules changes each byte of a module to many values. No pass may panic or hang.
func TestDamagedModules(t *testing.T) {
	t.Parallel()
	whole := program(knownGo, looping)
	for at := range whole {
		if Parse(whole[:at]).Known() && !bytes.Contains(whole[:at], []byte("main.loop")) {
			t.Errorf("the first %d bytes count as a module", at)
		}
		for _, value := range []byte{0, 1, 2, 3, opIf, opElse, opEnd, opBr, opBrIf, opBrTable, opCall, opCallIndirect,
			opGet, opSet, opLoad, opConst, 0x7f, 0x80, opJump, opMisc, 0xff} {
			damaged := bytes.Clone(whole)
			damaged[at] = value
			m := Parse(damaged)
			m.With(m.Code(&Usage{}))
			_, _, _ = m.Part(0, func(int) string { return "global" })
		}
	}
}

func TestCache(t *testing.T) {
	t.Parallel()
	m, own, shared := Parse(program(knownGo, looping)), t.TempDir(), t.TempDir()
	isStub := func(module []byte) bool { return bytes.Contains(module, stub(0, 0)) }
	c := OpenCache(m, own, shared)
	first := c.Module()
	c.Add("main.other")
	if isStub(first) || !bytes.Equal(OpenCache(m, own, shared).Module(), first) {
		t.Error("the first version of a program must keep all its functions")
	}
	if !isStub(OpenCache(m, t.TempDir(), shared).Module()) {
		t.Error("the next version has a function that never ran")
	}

	memory := make([]byte, endOfMarks)
	memory[firstMark] = 1
	c.Learn(memory)
	want := OpenCache(m, t.TempDir(), shared).Module()
	if isStub(want) {
		t.Error("the next version lacks a function that has run")
	}

	files, _ := filepath.Glob(filepath.Join(own, "*"))
	if len(files) != 1 || os.WriteFile(files[0], []byte("this is damaged"), 0o600) != nil {
		t.Fatalf("cannot damage the code in %v", files)
	}
	if !bytes.Equal(OpenCache(m, own, shared).Module(), want) {
		t.Error("damaged code was not replaced")
	}
}
