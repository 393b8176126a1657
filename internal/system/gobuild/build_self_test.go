package gobuild

import (
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/testkit/testfile"
)

// history is a module, its binary and a cache. Time passes only between its steps.
type history struct {
	*testing.T
	Builder
	said *strings.Builder
	root string
}

func newHistory(t *testing.T, files map[string]string) *history {
	t.Helper()
	b, said := cacheOf(t.TempDir())
	return &history{t, b, said, newModule(t, files)}
}

// pass makes all files a minute older.
func (h *history) pass() {
	for _, dir := range []string{h.root, h.Cache} {
		_ = filepath.WalkDir(dir, func(path string, _ os.DirEntry, _ error) error {
			return os.Chtimes(path, time.Time{}, modified(path).Add(-time.Minute))
		})
	}
}

func (h *history) edit(file, text string) {
	h.pass()
	testfile.Write(h.T, filepath.Join(h.root, file), text)
}

func (h *history) build(flags ...string) *Binary {
	h.pass()
	return buildBinary(h.T, h.root, flags...)
}

// want builds a program again, and checks its output and the builder's note.
func (h *history) want(o Own, target Target, output, note string) {
	h.Helper()
	h.pass()
	h.said.Reset()
	o.Note = "building"
	p, err := h.Again(h.Context(), o, target)
	if err != nil {
		h.Fatal(err)
	}
	defer p.Close()
	if got := run(h.T, p.File); got != output || !strings.Contains(h.said.String(), note) || note == "" && h.said.Len() > 0 {
		h.Fatalf("got %q and the note %q, want %q and %q", got, h.said, output, note)
	}
}

// TestEdits checks that the ID of a binary leads neither to an edit that was undone, nor past a new one.
func TestEdits(t *testing.T) {
	t.Parallel()
	h := newHistory(t, map[string]string{"main.go": prints("first"), "vendor/modules.txt": ""})
	own, target := Own{Binary: h.build()}, Target{Tags: "extra", Link: "-s -w"}
	buildSame := func() { h.pass(); setAge(t, own.file, 0) } // all that "go build" does for the same source

	h.edit("main.go", prints("edited"))
	h.want(own, target, "edited", "main.go is newer than this program")
	h.edit("main.go", prints("first"))
	buildSame()
	h.want(own, target, "first", "building")
	buildSame()
	h.want(own, target, "first", "")

	// Only the target uses this file. It counts once the binary is built again.
	h.edit("extra.go", "//go:build extra\n\npackage main\n\nfunc init() { print(\"extra \") }\n")
	h.want(own, target, "first", "")
	buildSame()
	h.want(own, target, "extra first", "building")
}

// TestGoRun checks that a binary from Go's cache counts as just built.
func TestGoRun(t *testing.T) {
	t.Parallel()
	h := newHistory(t, map[string]string{"main.go": prints("first")})
	kept := testfile.Write(t, filepath.Join(h.root, strings.Repeat("0f", 32)+"-d", "tiny"), testfile.Read(t, h.build().file))
	own, target := Own{Binary: ReadBinary(kept)}, Target{Tags: "extra", Link: "-s -w"}
	h.want(own, target, "first", "building")
	h.edit("extra.go", "//go:build extra\n\npackage main\n\nfunc init() { print(\"extra \") }\n")
	h.want(own, target, "extra first", "building")
	h.want(own, target, "extra first", "")
}

// TestDeletedFile checks that the ID of a binary does not lead to a program without one of its files.
func TestDeletedFile(t *testing.T) {
	t.Parallel()
	const more = "package dep\n\nfunc init() { print(\"more, and \") }\n"
	for _, flag := range []string{"-trimpath=true", "-trimpath=false"} {
		files := dependency("dep", "the rest")
		files["go.mod"] = tinyMod + "require dep.example/dep v1.0.0\n\nreplace dep.example/dep => ./dep\n"
		files["main.go"] = "package main\n\nimport \"dep.example/dep\"\n\nfunc main() { dep.Print() }\n"
		files["dep/more.go"] = more
		h := newHistory(t, files)
		own := Own{Binary: h.build(flag)}
		if err := os.Remove(filepath.Join(h.root, "dep", "more.go")); err != nil {
			t.Fatal(err)
		}
		h.want(own, stripped, "it has the rest", "more.go was deleted")
		h.edit("dep/more.go", more)
		h.want(own, stripped, "more, and it has the rest", "building")
	}
}

// TestOwnSettings checks that a binary passes on its tags and its flags -X, and that it needs no Go later.
func TestOwnSettings(t *testing.T) {
	h := newHistory(t, map[string]string{
		"main.go": "//go:build extra && !" + CompleteTag + "\n\npackage main\n\nvar value string\n\nfunc main() { print(value) }\n",
		"full.go": "//go:build " + CompleteTag + "\n\n" + prints("complete"),
	})
	own := Own{Binary: h.build("-trimpath=false", "-tags=extra,"+CompleteTag, "-ldflags=-w -X 'main.value=a b'")}
	h.want(own, Target{OS: runtime.GOOS, Arch: runtime.GOARCH, Link: "-s -w"}, "a b", "building")

	trimmed := Own{Binary: h.build("-trimpath", "-tags=extra", "-ldflags=-w -X=main.value=c")}
	h.want(trimmed, stripped, "", "does not record its -ldflags")
	t.Setenv("GOFLAGS", "-ldflags=-X=main.value=c")
	h.want(trimmed, stripped, "c", "building")

	t.Setenv("PATH", "")
	h.want(trimmed, stripped, "c", "")
}

// TestHelper checks that versions of a binary share a helper.
func TestHelper(t *testing.T) {
	t.Parallel()
	h := newHistory(t, map[string]string{"main.go": prints("a"), "helper/main.go": prints("helper")})
	own := Own{Binary: h.build(), Helper: tiny + "/helper"}
	h.want(own, stripped, "helper", "building")
	h.edit("main.go", prints("b"))
	h.build()
	h.want(own, stripped, "helper", "")
	if got := h.entries(); len(got) != 1 {
		t.Errorf("the cache has %v, want one helper", got)
	}
}

// TestFilesOfTests checks which files count as the source of a binary, and of a test.
func TestFilesOfTests(t *testing.T) {
	t.Parallel()
	root := newModule(t, map[string]string{
		"main.go":      "package main\n\nimport _ \"embed\"\n\n//go:embed page.html\nvar page string\n",
		"main_test.go": "package main_test\n", "page.html": "", "notes.txt": "",
	})
	for tests, want := range map[bool]string{false: "go.mod main.go page.html", true: "go.mod main.go main_test.go page.html"} {
		l, err := Source{Dir: root, Package: ".", Tests: tests}.list(t.Context(), Target{})
		slices.Sort(l.files)
		got := strings.ReplaceAll(strings.Join(slices.Compact(l.files), " "), root+string(filepath.Separator), "")
		if got != want || err != nil {
			t.Errorf("with tests %t: got %s and error %v, want %s", tests, got, err, want)
		}
	}
}
