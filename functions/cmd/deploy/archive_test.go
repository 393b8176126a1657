package main

import (
	"archive/zip"
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// The archive builds without other modules. Google adds a main function in the directory
// functions.local/app, and the test does the same. See the buildpack go/functions_framework in
// https://github.com/GoogleCloudPlatform/buildpacks.
func TestArchiveBuilds(t *testing.T) {
	t.Parallel()
	archive, err := buildArchive(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	unzip(t, archive, dir)
	for _, name := range []string{"cmd", "functions_test.go", "fakefirestore_test.go", "vendor/github.com/spf13/cobra"} {
		if _, err := os.Stat(filepath.Join(dir, name)); err == nil {
			t.Errorf("the archive has %s, which the function does not need", name)
		}
	}
	main := `package main

import (
	_ "peerlab.example/peerlab/functions"
	"github.com/GoogleCloudPlatform/functions-framework-go/funcframework"
)

func main() { panic(funcframework.Start("0")) }
`
	app := filepath.Join(dir, "functions.local", "app")
	if err := os.MkdirAll(app, 0o750); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(app, "main.go"), []byte(main), 0o600); err != nil {
		t.Fatal(err)
	}
	// With -trimpath, the next run finds the compiled packages in the build cache.
	cmd := exec.CommandContext(t.Context(), "go", "build", "-trimpath", "-mod=vendor", "-o", filepath.Join(t.TempDir(), "main"), "./functions.local/app")
	cmd.Dir = dir
	cmd.Env = append(os.Environ(), "GOFLAGS=", "GOPROXY=off", "GOWORK=off", "GOMODCACHE="+filepath.Join(t.TempDir(), "empty"))
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}

func unzip(t *testing.T, archive []byte, dir string) {
	t.Helper()
	r, err := zip.NewReader(bytes.NewReader(archive), int64(len(archive)))
	if err != nil {
		t.Fatal(err)
	}
	if err := os.CopyFS(dir, r); err != nil {
		t.Fatal(err)
	}
}
