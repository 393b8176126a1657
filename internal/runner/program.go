package runner

import (
	"context"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/system/gobuild"
	"peerlab.example/peerlab/internal/system/proctree"
	"peerlab.example/peerlab/internal/testcoord/lab"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// Find returns an error if this system has no such program, or cannot build it. path is a program
// that the suite names.
func Find(of *suite.Suite, path string) error {
	if !IsSource(of, path) {
		_, err := proctree.Locate(path)
		return err
	}
	if _, err := exec.LookPath("go"); err != nil {
		if gobuild.IsImport(path) {
			return fmt.Errorf("file %s not found, and building an import path needs the \"go\" command: %w", path, err)
		}
		return fmt.Errorf("%s is Go source, and building it needs the \"go\" command: %w", path, err)
	}
	_, err := gobuild.Find(context.Background(), path, of.ProgramDir())
	return err
}

// IsSource reports whether a program of a suite must be built, because path is Go source or an
// import path. A bare name without a directory means an executable in PATH.
func IsSource(of *suite.Suite, path string) bool {
	return strings.ContainsRune(path, filepath.Separator) && suite.IsSource(path) || IsNear(of, path) && gobuild.IsImport(path)
}

// IsNear reports whether the suite wrote this path relative to its own directory, as in "program
// ./server".
func IsNear(of *suite.Suite, path string) bool {
	return slices.ContainsFunc(of.Files(), func(f suite.File) bool { return f.Near && slices.Contains(f.Paths, path) })
}

// Build builds a Go program that the job's suite names, for the platform t, and writes it to file.
func Build(ctx context.Context, j *lab.Job, path string, t gobuild.Target, file string) error {
	source, err := gobuild.Find(ctx, path, j.Suite.ProgramDir())
	if err == nil {
		err = gobuild.Builder{Say: j.Say}.Build(ctx, source, t, file)
	}
	switch {
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case err != nil:
		return &UsageError{Err: fmt.Errorf("build %s: %w", path, err)}
	}
	return nil
}
