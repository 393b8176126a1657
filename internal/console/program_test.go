package console

import (
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
)

func TestOwnName(t *testing.T) {
	old := os.Args[0]
	defer func() { os.Args[0] = old }()
	os.Args[0] = "./mylab"
	for text, want := range map[string]string{
		"peerlab peer; see \"peerlab coordinator run\"": "./mylab peer; see \"./mylab coordinator run\"",
		"go run example/cmd/peerlab bootstrap":          "go run example/cmd/peerlab bootstrap",
		"peerlab run a.lab":                             "./mylab run a.lab",
		"peerlab is a lab":                              "peerlab is a lab",
	} {
		if got := OwnName(text); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestGoRunNamesItsDirectory(t *testing.T) {
	root, err := filepath.EvalSymlinks(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	dir := filepath.Join(root, "my lab")
	if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	t.Chdir(dir)
	for shell, want := range map[string][]string{
		dir:         {"go", "run", "example/lease"},
		root:        {"go", "run", "-C", "my lab", "example/lease"},
		t.TempDir(): {"go", "run", "-C", dir, "example/lease"},
		"":          {"go", "run", "-C", dir, "example/lease"},
	} {
		t.Setenv("PWD", shell)
		if got := goRunWords(&debug.BuildInfo{Path: "example/lease"}); !slices.Equal(got, want) {
			t.Errorf("with the shell in %q: got %q, want %q", shell, got, want)
		}
	}
}

func TestGoRunOfFileNamesItsPackage(t *testing.T) {
	dir := t.TempDir()
	t.Chdir(dir)
	for file, want := range map[string]string{
		filepath.Join(dir, "main.go"): ".", filepath.Join(dir, "sub", "main.go"): "./sub", "./main.go": ".", "": ".",
	} {
		if got := packageDir(file); got != want {
			t.Errorf("%q: got %q, want %q", file, got, want)
		}
	}
}

func TestStartWords(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("PATH", dir)
	shell := t.TempDir()
	t.Chdir(shell)
	t.Setenv("PWD", shell) // Chdir does not set it on Windows
	installed := filepath.Join(dir, "mylab.exe")
	if err := os.WriteFile(installed, nil, 0o700); err != nil {
		t.Fatal(err)
	}
	for path, want := range map[string]string{
		installed: "mylab.exe", "mylab": "mylab", "./mylab.exe": "./mylab.exe",
		"/tmp/go-build123/b001/exe/mylab":                    "go run example.com/mylab",
		"/cache/ab/" + strings.Repeat("ab", 32) + "-d/mylab": "go run example.com/mylab",
	} {
		if got := strings.Join(startWords(path, &debug.BuildInfo{Path: "example.com/mylab"}), " "); got != want {
			t.Errorf("%s: got %q, want %q", path, got, want)
		}
	}
}
