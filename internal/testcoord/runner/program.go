package runner

import (
	"context"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"

	"peerlab.example/peerlab/internal/proctree"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// Find returns an error if this system has no such program, or cannot build it.
func Find(path string) error {
	if !IsSource(path) {
		_, err := proctree.Locate(path)
		return err
	}
	if _, err := exec.LookPath("go"); err != nil {
		return fmt.Errorf("%s is Go source, and building it needs the command go: %w", path, err)
	}
	return nil
}

// IsSource reports whether a program must be built. A name without a folder is in PATH.
func IsSource(path string) bool {
	return strings.ContainsRune(path, filepath.Separator) && suite.IsSource(path)
}

// Build builds Go source into a file. env has further variables for the go command.
func Build(ctx context.Context, path, file string, env ...string) error {
	source, err := filepath.Abs(path)
	if err != nil {
		return err
	}
	cmd := exec.CommandContext(ctx, "go", "build", "-buildmode=exe", "-o", file, ".") //nolint:gosec // the user's program
	if cmd.Dir = source; filepath.Ext(source) == ".go" {
		cmd.Dir, cmd.Args[len(cmd.Args)-1] = filepath.Split(source)
	}
	cmd.Env = append(cmd.Environ(), env...)
	if out, err := cmd.CombinedOutput(); ctx.Err() != nil {
		return context.Cause(ctx)
	} else if err != nil {
		return &UsageError{Err: fmt.Errorf("build %s: %w\n%s", path, err, strings.TrimSpace(string(out)))}
	}
	return nil
}
