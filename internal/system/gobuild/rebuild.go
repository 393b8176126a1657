package gobuild

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
)

// Rebuilder builds new versions of a binary while people edit its source. Unlike Builder.Again, it
// uses the modules that go.mod names now.
type Rebuilder struct {
	Source Source

	latest string // the file of the latest version, or ""
}

// Rebuilder finds the source of a binary. The caller must close the result.
func (b *Binary) Rebuilder(ctx context.Context) (*Rebuilder, error) {
	s, err := b.Source(ctx, b.Program)
	if err != nil {
		return nil, err
	}
	s.sameModules = false // use the modules of go.mod, not those recorded in the binary
	return &Rebuilder{Source: s}, nil
}

// Build builds a version in a temporary directory of its own, and passes its file to adopt. If both
// succeed, it deletes the version before. Otherwise that version stays.
func (r *Rebuilder) Build(ctx context.Context, adopt func(file string) error) error {
	dir, err := os.MkdirTemp("", "peerlab-rebuilt-")
	if err != nil {
		return err
	}
	file := filepath.Join(dir, filepath.Base(r.Source.binary.file))
	_ = os.Link(r.latest, file) // saves linking if nothing has changed
	err = Builder{}.Build(ctx, r.Source, Target{Compile: r.compile}, file)
	if err == nil {
		err = adopt(file)
	}
	if err != nil {
		_ = os.RemoveAll(dir)
		return err
	}
	r.Close()
	r.latest = file
	return nil
}

// compile builds with the settings of the binary, for which Go's cache has most packages already.
func (r *Rebuilder) compile(ctx context.Context, j *Job) error {
	b := r.Source.binary
	j.Env = append(j.Env, "GOOS="+runtime.GOOS, "GOARCH="+runtime.GOARCH,
		"GOEXPERIMENT="+b.Setting("GOEXPERIMENT"), "CGO_ENABLED="+b.Setting("CGO_ENABLED"))
	flags := []string{"-buildvcs=false", "-buildmode=default", fmt.Sprint("-trimpath=", b.trimmed())}
	for _, name := range []string{"-race", "-cover", "-gcflags"} {
		if value := b.Setting(name); value != "" {
			flags = append(flags, name+"="+value)
		}
	}
	return j.Build(ctx, flags...)
}

// Close deletes the latest version.
func (r *Rebuilder) Close() {
	if r.latest != "" {
		_ = os.RemoveAll(filepath.Dir(r.latest)) // Windows keeps a program that still runs
	}
}
