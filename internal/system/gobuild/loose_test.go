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
	files["imports.go"] = "package main\n\nimport _ \"" + tiny + "/driver\"\n"
	files["tools.go"] = "//go:build tools\n\npackage main\n\nimport _ \"missing.example/tool\"\n"
	files["driver/driver.go"] = "package driver\n\nfunc init() { print(\"a driver, \") }\n"
	files["cmd/main.go"] = prints("another program")
	h := newHistory(t, files)
	for args, want := range map[string]string{
		"-trimpath=false main.go":              "it has a module",
		"-trimpath=false cmd/main.go":          "another program",
		"-trimpath imports.go main.go more.go": "a driver, more, it has a module",
	} {
		h.want(Own{Binary: h.build(strings.Fields(args)...), Unchanged: true}, stripped, want, "building")
	}
	if s, err := h.build("-trimpath", "cmd/main.go").Source(t.Context(), looseFiles); !errors.As(err, new(*SourceError)) {
		t.Errorf("got %s and error %v, which is another main.go", filepath.Join(s.Dir, s.Package), err)
	}

	own := Own{Binary: h.build("-trimpath", "main.go")}
	if got, want := own.LocalModules(), []string{looseFiles, "dep.example/dep"}; !slices.Equal(got, want) {
		t.Errorf("got the local modules %q, want %q", got, want)
	}
	h.edit("main.go", strings.Replace(files["main.go"], "dep.Print()", `dep.Print(); print("!")`, 1))
	h.want(own, stripped, "it has a module!", "main.go is newer than this program")
}
