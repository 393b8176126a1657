package wasi

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"peerlab.example/peerlab/internal/sim/guest"
	"peerlab.example/peerlab/internal/sim/wasm"
	"peerlab.example/peerlab/internal/testkit/need"
)

// history runs several programs, and goes on in a fork after each step. It returns their output, the
// exact time, and the checksums of their memories.
func history(t *testing.T, p *Program) string {
	t.Helper()
	l := newLab(t)
	l.start(p, alice, "serve")
	l.start(p, bob, "talk", alice.String())
	l.start(p, bob, "journal")
	l.start(p, carol, "flow", "the end")
	w := l.World
	for range 12 {
		w.Run(w.Now() + 170*time.Millisecond)
		for _, p := range w.Processes() {
			if p := l.instances[p]; p.module != nil {
				fmt.Fprintf(&l.out, "%d at %d: %x\n", p.ID, p.until, sha256.Sum256(p.memory()[p.program.source.Gap():]))
			}
		}
		old := w
		w = w.Fork()
		old.Close()
	}
	w.Close()
	return l.out.String()
}

// original builds the guest of the tests. It also returns its history without any rewriting.
func original(t *testing.T) (program []byte, want string) {
	t.Helper()
	need.Builds(t)
	program, err := guest.BuildNear(t.Context(), guestDir)
	if err != nil {
		t.Fatal(err)
	}
	source, err := wasm.Parse(program)
	if err != nil {
		t.Fatal(err)
	}
	if !source.Known() {
		t.Skip("nothing is rewritten with this version of Go; see package goabi")
	}
	p, err := newProgram(t.Context(), newRuntime(t), source, source.With(nil), nil)
	if err != nil {
		t.Fatal(err)
	}
	return program, history(t, p)
}

// TestRewriting checks that a program does the same, however it is compiled.
func TestRewriting(t *testing.T) {
	program, want := original(t)
	runtime, shared := newRuntime(t), t.TempDir()
	compile := func() (p *Program, own string) {
		t.Helper()
		own = t.TempDir()
		p, err := CompileCached(t.Context(), runtime, program, own, shared)
		if err != nil {
			t.Fatal(err)
		}
		return p, own
	}
	for _, part := range []string{`answer "hello\n"`, "recovered: on purpose", "deferred 1", "panic: the end"} {
		if !bytes.Contains([]byte(want), []byte(part)) {
			t.Fatalf("the run lacks %q:\n%s", part, want)
		}
	}
	check := func(what string, p *Program) {
		t.Helper()
		if diff := cmp.Diff(want, history(t, p)); diff != "" {
			t.Errorf("%s (-original +rewritten):\n%s", what, diff)
		}
	}

	first, _ := compile()
	l := newLab(t)
	l.start(first, alice, "idle")
	l.Run(time.Second)
	l.Close()
	if lists, _ := os.ReadDir(shared); len(lists) != 1 {
		t.Fatalf("after a run, the shared directory has %v, want one list", lists)
	}

	second, secondDir := compile()
	check("with the functions of an idle program", second)
	if len(second.parts) == 0 {
		t.Error("no function was left until its first call")
	}
	check("with all functions", first)

	second.since = time.Now() // a slow machine must not drop the core
	second.Refresh(t.Context())
	clear(second.parts)
	check("with the functions that have run", second)
	if len(second.parts) > 0 {
		t.Errorf("%d functions are still left out", len(second.parts))
	}

	t.Setenv("GOFLAGS", os.Getenv("GOFLAGS")+" -tags=edited")
	if program, want = original(t); !strings.Contains(want, "EDITED AGAIN") {
		t.Fatalf("the run lacks the edit:\n%s", want)
	}
	third, thirdDir := compile()
	check("after an edit", third)
	if !os.SameFile(coreIn(t, secondDir), coreIn(t, thirdDir)) {
		t.Error("the edited program does not use the core of the previous version")
	}
	third.since = third.since.Add(-coreTime)
	third.Refresh(t.Context())
	check("after a minute", third)
	if third.code.rest != nil {
		t.Error("after a minute, the program still uses the core")
	}

	broken := newRuntime(t)
	_ = broken.Close(t.Context())
	fourthDir := t.TempDir()
	if _, err := CompileCached(t.Context(), broken, program, fourthDir, shared); err == nil {
		t.Fatal("a closed runtime has compiled the program")
	}
	if cores, _ := filepath.Glob(filepath.Join(fourthDir, "core-*")); len(cores) > 0 {
		t.Errorf("the core %v did not compile, but is left for the next version", cores)
	}
}

func coreIn(t *testing.T, dir string) os.FileInfo {
	t.Helper()
	cores, _ := filepath.Glob(filepath.Join(dir, "core-*"))
	if len(cores) != 1 {
		t.Fatalf("got the cores %v, want one", cores)
	}
	info, err := os.Stat(cores[0])
	if err != nil {
		t.Fatal(err)
	}
	return info
}
