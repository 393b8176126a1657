package main

import (
	"archive/zip"
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// buildArchive returns a zip of the function, which is one package, and everything that it imports.
// It has a vendor directory, so Google builds it without downloading anything:
// https://cloud.google.com/functions/docs/writing/specifying-dependencies-go.
func buildArchive(ctx context.Context) ([]byte, error) {
	list, err := goCommand(ctx, ".", "list", "-f", `{{.Dir}}{{range .GoFiles}}{{"\n"}}{{.}}{{end}}`, "peerlab.example/peerlab/functions")
	if err != nil {
		return nil, errors.Join(errors.New("run this program in the functions directory of a peerlab checkout, with Go installed"), err)
	}
	dir, files, _ := strings.Cut(list, "\n")
	source, err := os.MkdirTemp("", "peerlab-deploy-")
	if err != nil {
		return nil, err
	}
	defer func() { _ = os.RemoveAll(source) }()
	for _, name := range append(strings.Fields(files), "go.mod", "go.sum") {
		text, err := os.ReadFile(filepath.Join(dir, name))
		if err == nil {
			err = os.WriteFile(filepath.Join(source, name), text, 0o600)
		}
		if err != nil {
			return nil, err
		}
	}
	// go.mod expects the core module in the parent directory, but only the function was copied.
	if _, err := goCommand(ctx, source, "mod", "edit", "-replace=peerlab.example/peerlab="+filepath.Dir(dir)); err != nil {
		return nil, err
	}
	if _, err := goCommand(ctx, source, "mod", "vendor"); err != nil {
		return nil, err
	}
	var archive bytes.Buffer
	w := zip.NewWriter(&archive)
	if err := errors.Join(w.AddFS(os.DirFS(source)), w.Close()); err != nil {
		return nil, fmt.Errorf("zip the source: %w", err)
	}
	return archive.Bytes(), nil
}

// goCommand runs the go command for the platform of Google's functions, and returns its output.
func goCommand(ctx context.Context, dir string, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, "go", args...) //nolint:gosec // all arguments come from this file
	cmd.Dir = dir
	cmd.Env = append(os.Environ(), "GOWORK=off", "GOFLAGS=", "GOOS=linux", "GOARCH=amd64")
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("go %s: %w\n%s", args[0], err, stderr.Bytes())
	}
	return string(out), nil
}
