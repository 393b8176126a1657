package wasm

import (
	"bytes"
	"testing"

	"peerlab.example/peerlab/internal/sim/guest"
	"peerlab.example/peerlab/internal/testkit/need"
)

// TestPassesApply checks that the passes recognize the code of the installed Go. If they did not, runs
// would be correct but slow, and no other test would fail.
func TestPassesApply(t *testing.T) {
	need.Builds(t)
	t.Parallel()
	program, err := guest.BuildNear(t.Context(), "../machine/testdata/guest")
	if err != nil {
		t.Fatal(err)
	}
	m := parse(t, program)
	if !m.Known() {
		t.Skip("nothing is rewritten with this version of Go; see package goabi")
	}
	if m.deferReturn < 0 || m.mainPackage() == "" {
		t.Errorf("got index %d for deferreturn, and the main package %q", m.deferReturn, m.mainPackage())
	}
	var size, tidied, framed, panicsBefore, panicsAfter int
	for _, body := range m.bodies {
		better := m.optimize(body)
		size += len(body)
		if !bytes.Equal(better, body) {
			tidied += len(body)
		}
		if bytes.Contains(better, []byte{opLess, opSelect, opSub, opSet}) { // sets the variable base
			framed += len(body)
		}
		panicsBefore += m.calls(body, m.sigpanic)
		panicsAfter += m.calls(better, m.sigpanic)
	}
	for _, c := range []struct {
		what      string
		got, want int // percent
	}{
		{"code with direct jumps", 100 * tidied / size, 95},
		{"code with one check of its frame", 100 * framed / size, 90},
		{"calls of sigpanic removed", 100 * (panicsBefore - panicsAfter) / max(1, panicsBefore), 50},
	} {
		if c.got < c.want {
			t.Errorf("%s: got %d %%, want at least %d %%", c.what, c.got, c.want)
		}
	}
}

// calls counts the calls of a function in a body.
func (m *Module) calls(body []byte, function int) (n int) {
	r := &reader{rest: body}
	r.locals()
	for _, i := range m.instructions(r) {
		if i.is(opCall, function) {
			n++
		}
	}
	return n
}
