package guest

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestSourceNear checks the ways to name a program, and the errors for what is none.
func TestSourceNear(t *testing.T) {
	inModule(t, "tiny.example/tiny")
	root, outside := absolute(t, "."), t.TempDir()
	for name, text := range map[string]string{
		"cmd/kv/main.go": string(prints("kv")), "cmd/kv/store.go": "package main\n", "cmd/kv/main_test.go": "package main_test\n",
		"many/a.go": string(prints("a")), "many/b.go": string(prints("b")), "lib/lib.go": "package lib\n", "script": "#!/bin/sh\n",
	} {
		write(t, []byte(text), name)
	}
	goRun(t, "build", "-trimpath", "-tags=x,y", "-o", "kv", "./cmd/kv")
	goRun(t, "build", "-trimpath=false", "-o", filepath.Join(outside, "loose"), "many/a.go")
	kv, err := os.ReadFile("kv")
	if err != nil {
		t.Fatal(err)
	}
	far := write(t, kv, outside, "go", "bin", "kv")
	t.Chdir(filepath.Dir(far))
	in := func(path string) string { return filepath.Join(root, path) }
	ofBinary := Source{root, "tiny.example/tiny/cmd/kv", "x,y"}
	for _, tt := range []struct {
		what, name, near string
		want             Source
		wrong            string
	}{
		{"a folder", in("cmd/kv"), ".", Source{Dir: in("cmd/kv"), Package: "."}, ""},
		{"a file of a package", in("cmd/kv/store.go"), ".", Source{Dir: in("cmd/kv"), Package: "."}, ""},
		{"one of several programs", in("many/b.go"), ".", Source{Dir: in("many"), Package: "b.go"}, ""},
		{"a file without its ending", in("many/b"), ".", Source{Dir: in("many"), Package: "b.go"}, ""},
		{"a binary that is not built", in("cmd/kv/kv"), ".", Source{Dir: in("cmd/kv"), Package: "."}, ""},
		{"a binary next to another package", in("kv"), ".", ofBinary, ""},
		{"a binary in bin", write(t, kv, root, "bin", "kv"), ".", ofBinary, ""},
		{"a suite in the module", far, in("lib"), ofBinary, ""},
		{"a suite above the module", far, filepath.Dir(root), ofBinary, ""},
		{"a binary from a file", filepath.Join(outside, "loose"), ".", Source{Dir: in("many"), Package: "a.go"}, ""},
		{"a binary without source", far, ".", Source{}, "no module with the package tiny.example/tiny/cmd/kv"},
		{"a script", in("script"), ".", Source{}, "--runner process"},
		{"a library", in("lib"), ".", Source{}, "without a main package"},
		{"a file of a library", in("lib/lib.go"), ".", Source{}, "not in a package main"},
		{"nothing", in("lib/none"), ".", Source{}, "there is no program"},
	} {
		got, err := SourceNear(t.Context(), tt.name, tt.near)
		if got != tt.want || (err == nil) != (tt.wrong == "") || err != nil && !strings.Contains(err.Error(), tt.wrong) {
			t.Errorf("%s: got %v and error %v, want %v and %q", tt.what, got, err, tt.want, tt.wrong)
		}
	}
}

// TestProgram checks that a binary is built from its present source and with its tags, and that each
// version has a folder of its own.
func TestProgram(t *testing.T) {
	inModule(t, "tiny.example/tiny")
	write(t, []byte("//go:build extra\n\npackage main\n\nfunc init() { print(\"it has a tag\") }\n"), "tag.go")
	goRun(t, "build", "-tags=extra", "-o", "bin/tiny")
	c, said := cacheOf(t.TempDir())
	var files []string
	for _, text := range []string{"the first version", "the first version", "the second version"} {
		write(t, prints(text), "main.go")
		g, err := Program(t.Context(), *c, "bin/tiny", ".")
		if err != nil {
			t.Fatal(err)
		}
		write(t, nil, g.Compiled, "wazero", "whole")
		g.Close()
		files = append(files, g.File)
	}
	for i, want := range map[int]string{1: "the first version", 2: "the second version"} {
		wasm, err := os.ReadFile(files[i])
		if err != nil || !bytes.Contains(wasm, []byte(want)) || !bytes.Contains(wasm, []byte("it has a tag")) {
			t.Errorf("build %d lacks the tag or %s (error %v)", i, want, err)
		} else if !buildID.Match(wasm[:idWithin]) {
			t.Errorf("build %d has no build ID", i)
		}
	}
	if files[0] != files[1] || strings.Count(said.String(), "building") != 1 || strings.Count(said.String(), "compiling") != 2 {
		t.Errorf("got the files %v; the user was told:\n%s", files, said)
	}
}
