package gobuild

import (
	"errors"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// TestLooseFiles builds programs again that were built from lists of files.
func TestLooseFiles(t *testing.T) {
	t.Parallel()
	files := dependency("dep", "a module")
	files["go.mod"] = tinyMod + "require dep.example/dep v1.0.0\n\nreplace dep.example/dep => ./dep\n"
	files["main.go"] = "package main\n\nimport \"dep.example/dep\"\n\nfunc main() { dep.Print() }\n"
	files["more.go"] = "package main\n\nfunc init() { print(\"more, \") }\n"
	files["doc.go"], files["x_plan9.go"] = "package main\n", "package main\n\nconst x = 1\n"
	files["generate.go"] = prints("a generator")
	files["cmd/main.go"] = prints("another program")
	h := newHistory(t, files)
	for args, want := range map[string]string{
		"-trimpath=false cmd/main.go":     "another program",
		"-trimpath=false main.go more.go": "more, it has a module",
	} {
		h.want(Own{Binary: h.build(strings.Fields(args)...), Unchanged: true}, stripped, want, "building")
	}
	if s, err := h.build("-trimpath", "cmd/main.go").Source(t.Context(), looseFiles); !errors.As(err, new(*SourceError)) {
		t.Errorf("got %s and error %v, which is another main.go", filepath.Join(s.Dir, s.Package), err)
	}

	own := Own{Binary: h.build("-trimpath", "more.go", "main.go")}
	if got, want := own.LocalModules(), []string{looseFiles, "dep.example/dep"}; !slices.Equal(got, want) {
		t.Errorf("got the local modules %q, want %q", got, want)
	}
	h.edit("main.go", strings.Replace(files["main.go"], "dep.Print()", `dep.Print(); print("!")`, 1))
	h.want(own, stripped, "more, it has a module!", "main.go is newer than this program")

	h.edit("imports.go", "package main\n\nimport _ \"time/tzdata\"\n")
	if _, err := own.Source(t.Context(), looseFiles); err == nil || !strings.Contains(err.Error(), "imports.go") {
		t.Errorf("got error %v, want one that names the file without code", err)
	}
}
