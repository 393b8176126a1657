package gobuild

import (
	"errors"
	"maps"
	"path/filepath"
	"strings"
	"testing"

	"peerlab.example/peerlab/internal/testkit/testfile"
)

// dependency returns the files of a module that prints a text.
func dependency(dir, text string) map[string]string {
	return map[string]string{
		dir + "/go.mod": "module dep.example/dep\n\ngo 1.24\n",
		dir + "/dep.go": "package dep\n\nfunc Print() { print(\"it has " + text + "\") }\n",
	}
}

// TestSameSource builds programs from other source than their go.mod file says, and checks that
// a second build has the same source.
func TestSameSource(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name  string
		files map[string]string
		flag  string
		want  string
	}{
		{"another mod file", map[string]string{"fixed.mod": tinyMod + "require dep.example/dep v1.0.0\n\nreplace dep.example/dep => ./fixed\n"}, "-modfile=fixed.mod", "a fix"},
		{"a workspace", map[string]string{"go.work": "go 1.24\n\nuse (\n\t.\n\t./fixed\n)\n"}, "-tags=any", "a fix"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			files := map[string]string{
				"go.mod":  tinyMod + "require dep.example/dep v1.0.0\n\nreplace dep.example/dep => ./published\n",
				"main.go": "package main\n\nimport \"dep.example/dep\"\n\nfunc main() { dep.Print() }\n",
			}
			for _, more := range []map[string]string{dependency("published", "a bug"), dependency("fixed", "a fix"), tt.files} {
				maps.Copy(files, more)
			}
			s, err := buildBinary(t, newModule(t, files), tt.flag).Source(t.Context(), tiny)
			if err != nil {
				t.Fatal(err)
			}
			if got, err := output(t, Builder{}, s, stripped); got != "it has "+tt.want {
				t.Errorf("got %q (error %v), want the source of the binary", got, err)
			}
		})
	}
}

// TestOwnSource checks that a program finds its source from inside another module, or another checkout.
func TestOwnSource(t *testing.T) {
	root, elsewhere := newModule(t, map[string]string{"main.go": prints("tiny")}), t.TempDir()
	goRun(t, root, "build", "-trimpath=false", "-ldflags=-s -w", "-o", filepath.Join(elsewhere, "plain"))
	goRun(t, root, "build", "-trimpath", "-ldflags=-w", "-o", "bin/trimmed")
	lost := testfile.Write(t, filepath.Join(elsewhere, "lost"), testfile.Read(t, root, "bin", "trimmed"))
	for file, want := range map[string]string{
		filepath.Join(elsewhere, "plain"):     root,
		filepath.Join(root, "bin", "trimmed"): root,
		lost:                                  "",
	} {
		got, err := ReadBinary(file).Source(t.Context(), tiny)
		explained := errors.As(err, new(*SourceError)) && strings.Contains(err.Error(), "-trimpath")
		if got.Dir != want || want == "" && !explained {
			t.Errorf("%s: got %q and error %v, want %q", file, got.Dir, err, want)
		}
	}
	t.Chdir(newModule(t, map[string]string{"main.go": prints("another checkout")}))
	if got, err := ReadBinary(filepath.Join(root, "bin", "trimmed")).Source(t.Context(), tiny); got.Dir != root {
		t.Errorf("in another checkout: got %q and error %v, want %q", got.Dir, err, root)
	}
}
