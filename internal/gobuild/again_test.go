package gobuild

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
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
	write(h.T, text, h.root, file)
}

func (h *history) build(flags ...string) *Binary {
	h.pass()
	return buildBinary(h.T, h.root, flags...)
}

// want builds a program again, and checks what it prints and what the user is told.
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

// TestUndoneEdit checks that the ID of a binary never leads to an edit that the binary does not have.
func TestUndoneEdit(t *testing.T) {
	t.Parallel()
	h := newHistory(t, map[string]string{"main.go": prints("first"), "vendor/modules.txt": ""})
	own := Own{Binary: h.build()}
	h.edit("main.go", prints("edited"))
	h.want(own, Target{}, "edited", "main.go is newer than this program")
	h.edit("main.go", prints("first"))
	h.build()
	h.want(own, Target{}, "first", "building")
	h.edit("main.go", "the binary has its shortcut now")
	h.want(own, Target{}, "first", "")
}

// TestSameBinary changes a file that only the target uses, so that the binary keeps its ID.
func TestSameBinary(t *testing.T) {
	t.Parallel()
	const extra = "//go:build extra\n\npackage main\n\nfunc init() { print(\"extra \") }\n"
	h, target := newHistory(t, map[string]string{"main.go": prints("main")}), Target{Tags: "extra"}
	own := Own{Binary: h.build()}
	h.want(own, target, "main", "building")
	h.pass()
	setAge(t, own.file, 0) // as after a build without a change
	h.want(own, target, "main", "")
	h.edit("extra.go", extra)
	h.pass()
	setAge(t, own.file, 0)
	h.want(own, target, "extra main", "building")
}

// TestOwnSettings checks that a binary passes on its tags and its flags -X, and that it needs no Go later.
func TestOwnSettings(t *testing.T) {
	h := newHistory(t, map[string]string{
		"main.go": "//go:build extra && !" + CompleteTag + "\n\npackage main\n\nvar value string\n\nfunc main() { print(value) }\n",
		"full.go": "//go:build " + CompleteTag + "\n\n" + prints("complete"),
	})
	own := Own{Binary: h.build("-trimpath=false", "-tags=extra,"+CompleteTag, "-ldflags=-X 'main.value=a b'")}
	h.want(own, Target{Link: "-s -w"}, "a b", "building")

	trimmed := Own{Binary: h.build("-trimpath", "-tags=extra", "-ldflags=-X=main.value=c")}
	h.want(trimmed, Target{}, "", "does not record its -ldflags")
	t.Setenv("GOFLAGS", "-ldflags=-X=main.value=c")
	h.want(trimmed, Target{}, "c", "building")

	t.Setenv("PATH", "")
	h.want(trimmed, Target{}, "c", "")
}

// TestHelper checks that a helper changes with its own source, but not with that of the binary.
func TestHelper(t *testing.T) {
	t.Parallel()
	h := newHistory(t, map[string]string{"main.go": prints("a"), "helper/main.go": prints("old")})
	own := Own{Binary: h.build(), Helper: tiny + "/helper"}
	h.want(own, Target{}, "old", "building")
	h.edit("main.go", prints("b"))
	h.build()
	h.want(own, Target{}, "old", "")
	if got := h.entries(); len(got) != 1 {
		t.Errorf("the cache has %v, want one helper", got)
	}
	h.edit("helper/main.go", prints("new"))
	h.build()
	h.want(own, Target{}, "new", "")
}
