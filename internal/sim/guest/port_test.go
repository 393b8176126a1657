package guest

import (
	"archive/zip"
	"bytes"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// library is an old module without a go.mod file. None of its packages builds for wasip1 as it is.
var library = map[string]string{
	"lib.go":        "package lib\n\nimport \"lib.example/lib/half\"\n\nfunc Print() { println(text(), half.Text) }\n",
	"lib_linux.go":  "package lib\n\nimport \"lib.example/lib/tty\"\n\nfunc text() string { return tty.Text }\n",
	"lib_darwin.go": "package lib\n\nfunc text() string { return \"for another system\" }\n",
	"half/doc.go":   "package half\n",
	"half/unix.go":  "//go:build unix\n\npackage half\n\nconst Text = \"a missing name\"\n",
	"tty/unix.go":   "//go:build unix\n\npackage tty\n\nimport _ \"embed\"\n\n//go:embed text\nvar Text string\n",
	"tty/text":      "a package without files",
}

func writeAll(t *testing.T, files map[string]string) {
	t.Helper()
	for name, text := range files {
		write(t, []byte(text), name)
	}
}

func runGo(t *testing.T, args ...string) {
	t.Helper()
	if out, err := exec.CommandContext(t.Context(), "go", args...).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
}

// useLibrary puts the library into an empty module cache.
func useLibrary(t *testing.T) {
	t.Helper()
	var packed bytes.Buffer
	w := zip.NewWriter(&packed)
	for name, text := range library {
		file, _ := w.Create("lib.example/lib@v1.0.0/" + name)
		_, _ = file.Write([]byte(text))
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	proxy := t.TempDir()
	write(t, packed.Bytes(), proxy, "lib.example/lib/@v/v1.0.0.zip")
	write(t, []byte("module lib.example/lib\n"), proxy, "lib.example/lib/@v/v1.0.0.mod")
	write(t, []byte(`{"Version": "v1.0.0"}`), proxy, "lib.example/lib/@v/v1.0.0.info")
	t.Setenv("GOPROXY", "file:///"+strings.TrimPrefix(filepath.ToSlash(proxy), "/"))
	t.Setenv("GOSUMDB", "off")
	t.Setenv("GOMODCACHE", t.TempDir())
	t.Setenv("GOFLAGS", "-modcacherw -buildvcs=false")
}

// withLibrary creates a program that needs the library.
func withLibrary(t *testing.T) {
	t.Helper()
	inModule(t, "tiny.example/tiny")
	writeAll(t, map[string]string{
		"go.mod":  "module tiny.example/tiny\n\ngo 1.24\n\nrequire lib.example/lib v1.0.0\n",
		"main.go": "package main\n\nimport \"lib.example/lib\"\n\nfunc main() { lib.Print() }\n",
	})
	runGo(t, "mod", "tidy")
}

func wantPorted(t *testing.T, wasm []byte, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
	for text, want := range map[string]bool{"a missing name": true, "a package without files": true, "for another system": false, os.TempDir() + "/": false} {
		if bytes.Contains(wasm, []byte(text)) != want {
			t.Errorf("the program has %q: got %t, want %t", text, !want, want)
		}
	}
}

// TestPort builds a program with the library in all ways in which people have it.
func TestPort(t *testing.T) {
	useLibrary(t)
	near := func(file string) func(*testing.T) ([]byte, error) {
		return func(t *testing.T) ([]byte, error) { return BuildNear(t.Context(), file) }
	}
	application := func(t *testing.T) ([]byte, error) { return Build(t.Context(), "tiny.example/tiny") }
	for _, tt := range []struct {
		name    string
		prepare []string
		build   func(*testing.T) ([]byte, error)
	}{
		{"a file", nil, near("main.go")},
		{"a vendor folder", []string{"mod", "vendor"}, near(".")},
		{"a workspace", []string{"work", "init", "."}, near(".")},
		{"an application", nil, application},
	} {
		t.Run(tt.name, func(t *testing.T) {
			withLibrary(t)
			if tt.prepare != nil {
				runGo(t, tt.prepare...)
			}
			wasm, err := tt.build(t)
			wantPorted(t, wasm, err)
		})
	}
}

// TestPortTests builds the tests of a package that has to be ported itself.
func TestPortTests(t *testing.T) {
	useLibrary(t)
	withLibrary(t)
	writeAll(t, map[string]string{
		"main.go":       "package main\n\nfunc main() { run() }\n",
		"main_linux.go": "package main\n\nfunc run() {}\n",
		"main_test.go":  "package main\n\nimport \"lib.example/lib\"\n\nfunc init() { lib.Print() }\n",
	})
	c, _ := cacheOf(t.TempDir())
	c.Tests = true
	wasm, err := c.build(t.Context(), "tiny.example/tiny")
	if err != nil || !bytes.Contains(wasm, []byte("a package without files")) {
		t.Errorf("got %d bytes (error %v), want a program with the library", len(wasm), err)
	}
}

// TestPortRemembers checks that a second build knows what to port, and that neither this nor the folder
// of the program changes the result.
func TestPortRemembers(t *testing.T) {
	useLibrary(t)
	withLibrary(t)
	c, _ := cacheOf(t.TempDir())
	first, err := c.buildNear(t.Context(), ".")
	wantPorted(t, first, err)
	files, _ := filepath.Glob(filepath.Join(c.Cache, portsFolder, "*"))
	if len(files) != 1 {
		t.Fatalf("the cache has %q, want one file", files)
	}
	before, _ := os.Stat(files[0])
	second, err := c.buildNear(t.Context(), ".")
	if after, _ := os.Stat(files[0]); err != nil || !os.SameFile(before, after) {
		t.Errorf("the second build has failed first (error %v)", err)
	}
	withLibrary(t)
	third, err := c.buildNear(t.Context(), ".")
	if err != nil || !bytes.Equal(first, second) || !bytes.Equal(first, third) {
		t.Errorf("the builds differ (error %v)", err)
	}
}

// TestCannotPort checks what the error of a failed build says.
func TestCannotPort(t *testing.T) {
	const head = "package tiny.example/tiny/b does not build for the simulation (GOOS=wasip1): "
	const tail = "\nimports: tiny.example/tiny → tiny.example/tiny/a → tiny.example/tiny/b\n" + programsWayOut
	for _, tt := range []struct{ name, file, text, want string }{
		{"cgo", "b.go", "import \"C\"\n", head + "it needs cgo" + tail},
		{"assembly", "b.go", "func Add()\n", head + "it needs assembly" + tail},
		{"a name", "b_linux.go", "import \"syscall\"\n\nvar _ = syscall.Reboot\n", "machines have: syscall.Reboot" + tail + "\n# tiny.example/tiny/b\nb/b_linux.go:5"},
		{"another system", "b_windows.go", "", head + "it has no files for wasip1, and none for linux/arm64" + tail},
		{"a mistake", "b.go", "var _ = typo\n", "for the simulation: # tiny.example/tiny/b\nb/b.go:3:9: undefined: typo"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			inModule(t, "tiny.example/tiny")
			writeAll(t, map[string]string{
				"more.go":      "package main\n\nimport _ \"tiny.example/tiny/a\"\n",
				"a/a.go":       "package a\n\nimport _ \"tiny.example/tiny/b\"\n",
				"b/" + tt.file: "package b\n\n" + tt.text,
			})
			_, err := BuildNear(t.Context(), ".")
			if err == nil || !strings.Contains(filepath.ToSlash(err.Error()), tt.want) || strings.Contains(err.Error(), "--fast") {
				t.Errorf("got:\n%v\nwant:\n%s", err, tt.want)
			}
		})
	}
}

func TestUnknownGo(t *testing.T) {
	t.Parallel()
	p := &port{toolchain: &toolchain{wayOut: applicationsWayOut}, packages: []*pkg{{ImportPath: "net", Standard: true}}}
	if err := p.explain(errors.New("# net\nnet_fake.go:9: undefined: x")); !errors.Is(err, errUnknownGo) || !strings.Contains(err.Error(), "--fast") {
		t.Errorf("got %v, want %v", err, errUnknownGo)
	}
}

// TestForAllSystems checks that porting a file changes neither its language nor its strings.
func TestForAllSystems(t *testing.T) {
	t.Parallel()
	const rest = "\n\npackage lib\n\nconst template = `\n//go:build linux\n`\n"
	for head, want := range map[string]string{
		"//go:build linux":                            "",
		"//go:build go1.22":                           "//go:build go1.22",
		"//go:build unix && go1.23\r":                 "//go:build go1.23",
		"//go:build linux || go1.22":                  "",
		"//go:build linux && !go1.99":                 "",
		"//go:build go1.21 && arm64\n// +build arm64": "//go:build go1.21\n",
		"// +build go1.21":                            "",
	} {
		if got := string(forAllSystems([]byte(head + rest))); got != want+rest {
			t.Errorf("%q: got %q, want %q", head, got, want+rest)
		}
	}
}
