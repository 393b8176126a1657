package guest

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"peerlab.example/peerlab/internal/system/gobuild"
	"peerlab.example/peerlab/internal/testkit/testfile"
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

// withLibrary creates a program that needs the library, and returns its directory.
func withLibrary(t *testing.T) string {
	t.Helper()
	dir := newModule(t, map[string]string{
		"go.mod":  "module " + tiny + "\n\ngo 1.24\n\nrequire lib.example/lib v1.0.0\n",
		"main.go": "package main\n\nimport \"lib.example/lib\"\n\nfunc main() { lib.Print() }\n",
	})
	goRun(t, dir, "mod", "tidy")
	return dir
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

// TestPort builds a program whose library is in a vendor directory or a workspace. TestPortRemembers
// covers the module cache.
func TestPort(t *testing.T) {
	publish(t, useProxy(t), "lib.example/lib", library)
	for _, tt := range []struct{ name, prepare, program string }{
		{"a file with a vendor directory", "mod vendor", "main.go"},
		{"a workspace", "work init .", "."},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			dir := withLibrary(t)
			goRun(t, dir, strings.Fields(tt.prepare)...)
			wasm, err := BuildNear(t.Context(), filepath.Join(dir, tt.program))
			wantPorted(t, wasm, err)
		})
	}
}

func TestPortPrefersLinux(t *testing.T) {
	t.Parallel()
	wasm, err := BuildNear(t.Context(), newModule(t, map[string]string{
		"go.mod":     "module " + tiny + "\n\ngo 1.24\n",
		"main.go":    "package main\n\nfunc main() { println(text) }\n",
		"a_linux.go": "package main\n\nconst text = \"as in production\"\n",
		"a_other.go": "//go:build !linux\n\npackage main\n\nconst text = \"a fallback\"\n",
	}))
	if err != nil || !bytes.Contains(wasm, []byte("as in production")) {
		t.Errorf("the program lacks its file for Linux (error %v)", err)
	}
}

// TestPortTests builds the tests of a package that has to be ported itself, and checks the error for tests
// that do not compile.
func TestPortTests(t *testing.T) {
	publish(t, useProxy(t), "lib.example/lib", library)
	t.Chdir(withLibrary(t))
	s, err := gobuild.Self().Source(t.Context(), tiny)
	if err != nil {
		t.Fatal(err)
	}
	s.Tests = true
	testfile.Write(t, "main.go", "package main\n\nfunc main() {}\n")
	testfile.Write(t, "main_test.go", "package main\n\nvar wrong int = \"\"\n")
	_, err = buildBytes(t.Context(), s, ownTarget("", false))
	if err == nil || !strings.Contains(err.Error(), "main_test.go:3") || !strings.Contains(err.Error(), "must build for GOOS=wasip1") {
		t.Errorf("got %v, want main_test.go:3 and advice about GOOS=wasip1", err)
	}
	testfile.Write(t, "main.go", "package main\n\nfunc main() { run() }\n")
	testfile.Write(t, "main_linux.go", "package main\n\nfunc run() {}\n")
	testfile.Write(t, "main_test.go", "package main\n\nimport \"lib.example/lib\"\n\nfunc init() { lib.Print() }\n")
	wasm, err := buildBytes(t.Context(), s, ownTarget("", false))
	wantTexts(t, wasm, err, "a package without files")
}

// TestPortRemembers checks that a second build reuses the list of ported packages. All builds must
// be equal, also in another directory.
func TestPortRemembers(t *testing.T) {
	publish(t, useProxy(t), "lib.example/lib", library)
	cache, dir := t.TempDir(), withLibrary(t)
	build := func(dir string) ([]byte, error) {
		return buildBytes(t.Context(), gobuild.Source{Dir: dir, Package: "."}, wasmTarget(cache, programsAdvice))
	}
	first, err := build(dir)
	wantPorted(t, first, err)
	files, _ := filepath.Glob(filepath.Join(cache, portsDir, "*"))
	if len(files) != 1 {
		t.Fatalf("the cache has %q, want one file", files)
	}
	before, _ := os.Stat(files[0])
	second, err := build(dir)
	if after, _ := os.Stat(files[0]); err != nil || !os.SameFile(before, after) {
		t.Errorf("the second build wrote the list of ported packages again (error %v)", err)
	}
	third, err := build(withLibrary(t))
	if err != nil || !bytes.Equal(first, second) || !bytes.Equal(first, third) {
		t.Errorf("the builds differ (error %v)", err)
	}
}

// TestCannotPort checks what the error of a failed build says.
func TestCannotPort(t *testing.T) {
	t.Parallel()
	const head = "package tiny.example/tiny/b does not build for the simulation (GOOS=wasip1): "
	const tail = "\nimports: tiny.example/tiny → tiny.example/tiny/a → tiny.example/tiny/b\n" + programsAdvice
	for _, tt := range []struct{ name, file, text, want string }{
		{"cgo", "b.go", "import \"C\"\n", head + "it needs cgo" + tail},
		{"assembly", "b.go", "func Add()\n", head + "it needs assembly" + tail},
		{"a name", "b_linux.go", "import \"syscall\"\n\nvar _ = syscall.Reboot\n", "the simulation does not support: syscall.Reboot" + tail + "\n# tiny.example/tiny/b\nb/b_linux.go:5"},
		{"another system", "b_windows.go", "", head + "it has no files for wasip1, and none for linux/arm64" + tail},
		{"a mistake", "b.go", "var _ = typo\n", "for the simulation: # tiny.example/tiny/b\nb/b.go:3:9: undefined: typo"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			dir := newModule(t, map[string]string{
				"more.go":      "package main\n\nimport _ \"tiny.example/tiny/a\"\n",
				"a/a.go":       "package a\n\nimport _ \"tiny.example/tiny/b\"\n",
				"b/" + tt.file: "package b\n\n" + tt.text,
			})
			_, err := BuildNear(t.Context(), dir)
			if err == nil || !strings.Contains(filepath.ToSlash(err.Error()), tt.want) {
				t.Errorf("got:\n%v\nwant:\n%s", err, tt.want)
			}
		})
	}
}

func TestUnknownGo(t *testing.T) {
	t.Parallel()
	p := &wasmPort{toolchain: &toolchain{Job: &gobuild.Job{}, advice: applicationsAdvice}, packages: []*listedPackage{{ImportPath: "net", Standard: true}}}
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
