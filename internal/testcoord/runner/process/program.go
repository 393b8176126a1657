package process

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"

	"peerlab.example/peerlab/internal/testcoord/runner"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// Find returns an error if this system has no such program, or cannot build it.
func (Runner) Find(_ *suite.Suite, path string) error {
	if !isSource(path) {
		_, err := locate(path)
		return err
	}
	if _, err := exec.LookPath("go"); err != nil {
		return fmt.Errorf("%s is Go source, and building it needs the command go: %w", path, err)
	}
	return nil
}

// isSource reports whether a program must be built. A name without a folder is in PATH.
func isSource(path string) bool {
	return strings.ContainsRune(path, filepath.Separator) && suite.IsSource(path)
}

// locate returns the whole path of a program, which works in any folder.
func locate(path string) (string, error) {
	if info, err := os.Stat(path); err == nil && info.IsDir() && strings.ContainsRune(path, filepath.Separator) {
		return "", fmt.Errorf("%s is a folder without Go files; name a program, or a folder with a Go main package", path)
	}
	file, err := exec.LookPath(path)
	if err != nil {
		return "", explain(path, err)
	}
	return filepath.Abs(file)
}

// build builds the programs that are Go source.
func (all *Machines) build(ctx context.Context, programs []string) error {
	for _, path := range programs {
		if !isSource(path) || all.built[path] != "" {
			continue
		}
		source, err := filepath.Abs(path)
		if err != nil {
			return err
		}
		name := strings.TrimSuffix(filepath.Base(source), ".go")
		if runtime.GOOS == "windows" {
			name += ".exe"
		}
		file := all.folder.of(fmt.Sprint(",built", len(all.built)), name)                 // no peer has this name
		cmd := exec.CommandContext(ctx, "go", "build", "-buildmode=exe", "-o", file, ".") //nolint:gosec // the user's program
		if cmd.Dir = source; filepath.Ext(source) == ".go" {
			cmd.Dir, cmd.Args[len(cmd.Args)-1] = filepath.Split(source)
		}
		if out, err := cmd.CombinedOutput(); ctx.Err() != nil {
			return context.Cause(ctx)
		} else if err != nil {
			return &runner.UsageError{Err: fmt.Errorf("build %s: %w\n%s", path, err, strings.TrimSpace(string(out)))}
		}
		all.built[path] = file
	}
	return nil
}

// explain says what to do if a program does not start.
func explain(file string, err error) error {
	switch {
	case errors.Is(err, fs.ErrNotExist), errors.Is(err, exec.ErrNotFound):
		if _, missing := os.Stat(file); missing == nil {
			return fmt.Errorf("%s: the program in its first line, after #!, does not exist", file)
		}
		return fmt.Errorf("there is no program %s", file)
	case errors.Is(err, fs.ErrPermission):
		return fmt.Errorf("%s is not executable; run: chmod +x %[1]s", file)
	case errors.Is(err, syscall.ENOEXEC):
		return fmt.Errorf("%s is no program for this machine; a script needs a first line such as #!/usr/bin/env python3", file)
	}
	return err
}
