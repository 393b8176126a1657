package guest

import (
	"archive/zip"
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func absolute(t *testing.T, path string) string {
	t.Helper()
	whole, err := filepath.Abs(path)
	if err != nil {
		t.Fatal(err)
	}
	return whole
}

// TestOwnSource checks that a program finds its source from inside another module.
func TestOwnSource(t *testing.T) {
	inModule(t, "tiny.example/tiny")
	root, elsewhere := absolute(t, "."), t.TempDir()
	goRun(t, "build", "-trimpath=false", "-ldflags=-s -w", "-o", filepath.Join(elsewhere, "plain"))
	goRun(t, "build", "-trimpath", "-o", filepath.Join(root, "bin", "trimmed"))
	trimmed, err := os.ReadFile(filepath.Join(root, "bin", "trimmed"))
	if err != nil {
		t.Fatal(err)
	}
	inModule(t, "other.example/other")
	for file, want := range map[string]string{
		filepath.Join(elsewhere, "plain"): root, filepath.Join(root, "bin", "trimmed"): root, write(t, trimmed, elsewhere, "lost"): "",
	} {
		c, _ := cacheOf(t.TempDir())
		got, err := c.moduleRoot(t.Context(), c.as(t, file))
		if got != want || want == "" && !strings.Contains(err.Error(), "-trimpath") {
			t.Errorf("%s: got %q and error %v, want %q", file, got, err, want)
		}
	}
}

// publish puts version v1.0.0 of a module into the folder of a module proxy.
func publish(t *testing.T, proxy, module string, files map[string]string) {
	t.Helper()
	files["go.mod"] = "module " + module + "\n\ngo 1.24\n"
	var packed bytes.Buffer
	w := zip.NewWriter(&packed)
	for name, text := range files {
		f, _ := w.Create(module + "@v1.0.0/" + name) // memory does not fail
		_, _ = f.Write([]byte(text))
	}
	_ = w.Close()
	dir := filepath.Join(proxy, strings.ReplaceAll(module, "T", "!t"), "@v")
	write(t, packed.Bytes(), dir, "v1.0.0.zip")
	write(t, []byte(files["go.mod"]), dir, "v1.0.0.mod")
	write(t, []byte(`{"Version":"v1.0.0"}`), dir, "v1.0.0.info")
	write(t, []byte("v1.0.0\n"), dir, "list")
}

// TestInstalledVersion checks that a program from "go install" is built from the module cache, even in a
// checkout of its module, and although one of its packages must be ported.
func TestInstalledVersion(t *testing.T) {
	const module = "tiny.example/Tiny"
	inModule(t, module)
	proxy, bin, modules := t.TempDir(), t.TempDir(), t.TempDir()
	publish(t, proxy, module, map[string]string{
		"main.go":       "package main\n\nfunc main() { print(text) }\n",
		"text_linux.go": "package main\n\nconst text = \"it is published\"\n",
		"text_other.go": "//go:build !linux && !wasip1\n\npackage main\n\nconst text = \"\"\n",
	})
	for name, value := range map[string]string{
		"GOPROXY": "file:///" + strings.TrimPrefix(filepath.ToSlash(proxy), "/"), "GONOSUMDB": "tiny.example",
		"GOBIN": bin, "GOMODCACHE": modules, "GOFLAGS": "-modcacherw -trimpath",
	} {
		t.Setenv(name, value)
	}
	goRun(t, "install", module+"@v1.0.0")
	t.Setenv("PATH", bin+string(filepath.ListSeparator)+os.Getenv("PATH"))
	ofSuite, err := BuildNear(t.Context(), "Tiny")
	if err != nil || !bytes.Contains(ofSuite, []byte("it is published")) {
		t.Errorf("the program of a suite has other source (error %v)", err)
	}
	installed, _ := filepath.Glob(filepath.Join(bin, "*"))
	c, _ := cacheOf(t.TempDir())
	own, err := c.build(t.Context(), c.as(t, installed[0]))
	if err != nil || !bytes.Contains(own, []byte("it is published")) {
		t.Errorf("the guest has other source (error %v)", err)
	}

	// A module that requires the program can build it, too.
	inModule(t, "other.example/other")
	goRun(t, "get", module+"@v1.0.0")
	if s, err := SourceNear(t.Context(), "Tiny", "."); err != nil || s.Dir != absolute(t, ".") {
		t.Errorf("got %v and error %v, want the working folder", s, err)
	}
	t.Chdir(t.TempDir())
	t.Setenv("GOMODCACHE", t.TempDir())
	if _, err := SourceNear(t.Context(), "Tiny", "."); err == nil || !strings.Contains(err.Error(), "go mod download "+module+"@v1.0.0") {
		t.Errorf("got %v, want advice to download the module", err)
	}
}

// TestFalseLineTable checks that data which only begins like a table of lines is not read as one.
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
