package guest

import (
	"archive/zip"
	"bytes"
	"cmp"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"peerlab.example/peerlab/internal/system/gobuild"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

// TestProgram checks that a binary is built from its present source, with its tags and its flags -X, and
// that each version has a directory of its own.
func TestProgram(t *testing.T) {
	t.Parallel()
	const tagged = "//go:build extra\n\npackage main\n\nvar value string\n\nfunc init() { print(\"it has a tag\", value) }\n"
	dir := newModule(t, map[string]string{"tag.go": tagged})
	goRun(t, dir, "build", "-trimpath=false", "-tags=extra", "-ldflags=-s -X 'main.value=it has a value'", "-o", "bin/tiny")
	c, said := cacheOf(t.TempDir())
	var files []string
	for _, text := range []string{"the first version", "the first version", "the second version"} {
		testfile.Write(t, filepath.Join(dir, "main.go"), "package main\n\nfunc main() { print(\""+text+"\") }\n")
		g, err := Program(t.Context(), c.Builder, filepath.Join(dir, "bin", "tiny"), ".")
		if err != nil {
			t.Fatal(err)
		}
		testfile.Write(t, filepath.Join(g.Compiled, "wazero", "whole"), "")
		g.Close()
		files = append(files, g.File)
		wasm, err := os.ReadFile(g.File)
		wantTexts(t, wasm, err, text, "it has a tag", "it has a value")
	}
	if files[0] != files[1] || strings.Count(said.String(), "from the source") != 1 || strings.Count(said.String(), "compiling") != 2 {
		t.Errorf("got the files %v; the user was told:\n%s", files, said)
	}
}

func wantTexts(t *testing.T, wasm []byte, err error, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if err != nil || !bytes.Contains(wasm, []byte(text)) {
			t.Fatalf("the program lacks %q (error %v)", text, err)
		}
	}
}

// TestUnusualGo builds with a toolchain that seems to be in the module cache, where the go command refuses
// to replace its files, and with flags that wasip1 lacks.
func TestUnusualGo(t *testing.T) {
	dir := newModule(t, map[string]string{"main.go": "package main\n\nvar value string\n\nfunc main() { print(value) }\n"})
	t.Setenv("GOMODCACHE", filepath.Dir(goRun(t, dir, "env", "GOROOT")))
	t.Setenv("GOFLAGS", `-race -buildmode=pie '-ldflags=-linkmode=external -X "main.value=it has a value"'`)
	wasm, err := BuildNear(t.Context(), dir)
	wantTexts(t, wasm, err, "\x07machine\x05order", "it has a value") // the import is from the overlay
}

// useProxy gives the go command an empty module cache, and returns the directory of its only module proxy.
func useProxy(t *testing.T) string {
	t.Helper()
	proxy := t.TempDir()
	t.Setenv("GOPROXY", "file:///"+strings.TrimPrefix(filepath.ToSlash(proxy), "/"))
	t.Setenv("GOSUMDB", "off")
	t.Setenv("GOMODCACHE", t.TempDir())
	t.Setenv("GOFLAGS", "-modcacherw -buildvcs=false -trimpath")
	return proxy
}

// publish puts version v1.0.0 of a module into the directory of a module proxy.
func publish(t *testing.T, proxy, module string, files map[string]string) {
	t.Helper()
	var packed bytes.Buffer
	w := zip.NewWriter(&packed)
	for name, text := range files {
		f, _ := w.Create(module + "@v1.0.0/" + name) // memory does not fail
		_, _ = f.Write([]byte(text))
	}
	_ = w.Close()
	dir := filepath.Join(proxy, strings.ReplaceAll(module, "T", "!t"), "@v")
	testfile.Write(t, filepath.Join(dir, "v1.0.0.zip"), packed.Bytes())
	testfile.Write(t, filepath.Join(dir, "v1.0.0.mod"), cmp.Or(files["go.mod"], "module "+module+"\n"))
	testfile.Write(t, filepath.Join(dir, "v1.0.0.info"), `{"Version":"v1.0.0"}`)
	testfile.Write(t, filepath.Join(dir, "list"), "v1.0.0\n")
}

// TestInstalledVersion checks that a program from "go install" is built from the module cache, even in a
// checkout of its module, and although one of its packages must be ported.
func TestInstalledVersion(t *testing.T) {
	const module = "tiny.example/Tiny"
	t.Chdir(newModule(t, map[string]string{"go.mod": "module " + module + "\n"}))
	proxy, bin := useProxy(t), t.TempDir()
	publish(t, proxy, module, map[string]string{
		"go.mod":        "module " + module + "\n\ngo 1.24\n",
		"main.go":       "package main\n\nfunc main() { print(text) }\n",
		"text_linux.go": "package main\n\nconst text = \"it is published\"\n",
		"text_other.go": "//go:build !linux && !wasip1\n\npackage main\n\nconst text = \"\"\n",
	})
	t.Setenv("GOBIN", bin)
	goRun(t, ".", "install", "-ldflags=-w", module+"@v1.0.0")
	t.Setenv("PATH", bin+string(filepath.ListSeparator)+os.Getenv("PATH"))
	if s, err := gobuild.Find(t.Context(), "Tiny", "."); err != nil || !strings.HasSuffix(s.Dir, "@v1.0.0") {
		t.Errorf("got %v and error %v, want the module cache", s, err)
	}
	installed, _ := filepath.Glob(filepath.Join(bin, "*"))
	wasm, err := guestOf(t, installed[0])
	wantTexts(t, wasm, err, "it is published")

	// A module that requires the program can build it, too, and needs no binary for that.
	user := newModule(t, nil)
	goRun(t, user, "get", "-tool", module+"@v1.0.0")
	if s, err := gobuild.Find(t.Context(), "Tiny", user); err != nil || s.Dir != user {
		t.Errorf("got %v and error %v, want the module of the suite", s, err)
	}
	wasm, err = BuildNear(t.Context(), filepath.Join(user, module))
	wantTexts(t, wasm, err, "it is published")
}
