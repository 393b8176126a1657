package gobuild

import (
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"peerlab.example/peerlab/internal/testkit/testfile"
)

// TestFind checks the ways to name a program, and the errors for wrong names.
func TestFind(t *testing.T) {
	t.Parallel()
	root, outside := newModule(t, map[string]string{
		"main.go": prints("tiny"), "lib/lib.go": "package lib\n", "script": "#!/bin/sh\n",
		"cmd/kv/main.go": prints("kv"), "cmd/kv/store.go": "package main\n", "cmd/kv/main_test.go": "package main_test\n",
		"many/a.go": prints("a"), "many/b.go": prints("b"),
	}), t.TempDir()
	goRun(t, root, "build", "-trimpath", "-tags=x,y", "-ldflags=-w", "-o", "kv", "./cmd/kv")
	goRun(t, root, "build", "-trimpath=false", "-ldflags=-w", "-o", filepath.Join(outside, "loose"), "many/a.go")
	kv := testfile.Read(t, root, "kv")
	far := testfile.Write(t, filepath.Join(outside, "go", "bin", "kv"), kv)
	in := func(path string) string { return filepath.Join(root, path) }
	ofBinary := Source{Dir: root, Package: "tiny.example/tiny/cmd/kv", Tags: "x,y"}
	for _, tt := range []struct {
		what, name, near string
		want             Source
		wrong            string
	}{
		{"a directory", in("cmd/kv"), ".", Source{Dir: in("cmd/kv"), Package: "."}, ""},
		{"a file of a package", in("cmd/kv/store.go"), ".", Source{Dir: in("cmd/kv"), Package: "."}, ""},
		{"one of several programs", in("many/b.go"), ".", Source{Dir: in("many"), Package: "b.go"}, ""},
		{"a file without its ending", in("many/b"), ".", Source{Dir: in("many"), Package: "b.go"}, ""},
		{"a binary that is not built", in("cmd/kv/kv"), ".", Source{Dir: in("cmd/kv"), Package: "."}, ""},
		{"a binary next to another package", in("kv"), ".", ofBinary, ""},
		{"a binary in bin", testfile.Write(t, filepath.Join(root, "bin", "kv"), kv), ".", ofBinary, ""},
		{"a suite in the module", far, in("lib"), ofBinary, ""},
		{"a suite above the module", far, filepath.Dir(root), ofBinary, ""},
		{"a binary from a file", filepath.Join(outside, "loose"), ".", Source{Dir: in("many"), Package: "a.go"}, ""},
		{"a binary without source", far, ".", Source{}, "no module provides package tiny.example/tiny/cmd/kv"},
		{"a script", in("script"), ".", Source{}, "not a Go program"},
		{"a library", in("lib"), ".", Source{}, "no Go main package in"},
		{"a file of a library", in("lib/lib.go"), ".", Source{}, "not in a main package"},
		{"nothing", in("lib/none"), ".", Source{}, "none not found"},
	} {
		got, err := Find(t.Context(), tt.name, tt.near)
		got.namedFile, got.binary = "", nil
		if !reflect.DeepEqual(got, tt.want) || (err == nil) != (tt.wrong == "") || err != nil && !strings.Contains(err.Error(), tt.wrong) {
			t.Errorf("%s: got %v and error %v, want %v and %q", tt.what, got, err, tt.want, tt.wrong)
		}
	}
}

// TestImportPath checks that an import path after a directory names a package that the module there requires.
func TestImportPath(t *testing.T) {
	t.Parallel()
	root := newModule(t, map[string]string{
		"go.mod":            tinyMod + "require dep.example/dep v1.0.0\n\nreplace dep.example/dep => ./dep\n",
		"dep/go.mod":        "module dep.example/dep\n\ngo 1.24\n",
		"dep/dep.go":        "package dep\n",
		"dep/cmd/server.go": prints("server"),
		"suites/a.lab":      "",
	})
	dir := filepath.Join(root, "suites")
	got, err := Find(t.Context(), dir+"/dep.example/dep/cmd", ".")
	if want := (Source{Dir: dir, Package: "dep.example/dep/cmd"}); !reflect.DeepEqual(got, want) || err != nil {
		t.Errorf("got %v and error %v, want %v", got, err, want)
	}
	for name, want := range map[string]string{
		dir + "/dep.example/dep":             "dep.example/dep is not a main package",
		dir + "/other.example/cmd":           "go get -tool other.example/cmd",
		t.TempDir() + "/dep.example/dep/cmd": "needs a go.mod file",
		dir + "/bin/server":                  "specify the directory of a Go main package",
		dir + "/.bin/server":                 "specify the directory of a Go main package",
		dir + "/redis-7.2.4/src/server":      "specify the directory of a Go main package",
		dir + "/etcd-v3.5.0-linux/etcd":      "specify the directory of a Go main package",
		dir + "/server.sh":                   "specify the directory of a Go main package",
	} {
		if _, err := Find(t.Context(), name, "."); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", name, err, want)
		}
	}
}

// TestImportPathAddsNothing checks that GOFLAGS cannot make a name add a module.
func TestImportPathAddsNothing(t *testing.T) {
	t.Setenv("GOFLAGS", "-mod=mod")
	t.Setenv("GOPROXY", "off")
	files := map[string]string{"dep/go.mod": "module dep.example/dep\n", "dep/main.go": prints("")}
	files["go.mod"] = tinyMod + "replace dep.example/dep => ./dep\n"
	root := newModule(t, files)
	if _, err := Find(t.Context(), root+"/dep.example/dep", "."); err == nil || testfile.Read(t, root, "go.mod") != files["go.mod"] {
		t.Errorf("got error %v and this go.mod, want an error and no change:\n%s", err, testfile.Read(t, root, "go.mod"))
	}
}

// TestFalseLineTable checks that data which only begins like a table of lines is left out.
func TestFalseLineTable(t *testing.T) {
	t.Parallel()
	const begin = "\xf1\xff\xff\xff\x00\x00\x01\x08"
	padding := strings.Repeat("\x00", 100)
	for table := range lineTables([]byte(begin + "\xff\xff\xff\x0f" + padding + begin + "\x01" + padding + begin)) {
		if functions := table[len(begin)]; functions != 1 {
			t.Errorf("got a table of more functions than it has room for: % x", table[:16])
		}
	}
}
