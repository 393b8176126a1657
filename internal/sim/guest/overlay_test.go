package guest

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// TestBuildWithDownloadedGo builds a guest with a toolchain that seems to be in the module cache,
// where the go command refuses to replace its files.
func TestBuildWithDownloadedGo(t *testing.T) {
	inModule(t, "tiny.example/tiny")
	write(t, []byte("package main\n\nimport \"net\"\n\nfunc main() { _, _ = net.Dial(\"tcp\", \"alice:1\") }\n"), "main.go")
	root, err := exec.CommandContext(t.Context(), "go", "env", "GOROOT").Output()
	if err != nil {
		t.Fatal(err)
	}
	t.Setenv("GOMODCACHE", filepath.Dir(strings.TrimSpace(string(root))))
	wasm, err := Build(t.Context(), "tiny.example/tiny")
	if err != nil || !strings.Contains(string(wasm), "\x07machine\x06socket") {
		t.Errorf("got %d bytes (error %v), want a program that imports the function socket of package machine", len(wasm), err)
	}
}
