package guest

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	"peerlab.example/peerlab/internal/system/gobuild"
)

// This file builds Go programs as WebAssembly for simulated machines. Such a build is called a
// guest.

// wasmTarget returns the build target for WebAssembly. Packages that lack files for wasip1 are
// built with their Linux ones. The list of these packages is kept in cacheDir, unless that is "".
// advice tells the user what to do if the program cannot be built.
func wasmTarget(cacheDir, advice string) gobuild.Target {
	compile := func(ctx context.Context, j *gobuild.Job) error {
		t, err := newToolchain(j, cacheDir, advice)
		if err == nil {
			err = t.build(ctx)
		}
		if err != nil && j.Tests {
			const testsAdvice = "all tests of this package must build for GOOS=wasip1; move those that cannot to another package"
			err = fmt.Errorf("%w\n%s", err, testsAdvice)
		}
		return err
	}
	return gobuild.Target{
		OS: "wasip1", Arch: "wasm", ChooseGo: chooseWasmGo, Compile: compile,
		Link:  "-w",                                     // without -s, because package wasi needs the names of functions
		Flags: []string{"-trimpath", "-buildvcs=false"}, // neither a directory nor a commit changes the program
	}
}

// ownTarget returns the target for a program that contains peerlab itself. With stamped, the build
// records its commit.
func ownTarget(cacheDir string, stamped bool) gobuild.Target {
	t := wasmTarget(cacheDir, applicationsAdvice)
	t.Tags = "grpcnotrace" // so that the linker can leave out a fifth of the guest
	if stamped {
		t.Flags = append(t.Flags, "-buildvcs=auto") // overrides the earlier -buildvcs=false
	}
	return t
}

// Program builds the program that a suite names, as WebAssembly. near is the directory of the
// suite; see gobuild.Find. Call Close after the last run.
func Program(ctx context.Context, b gobuild.Builder, name, near string) (*Guest, error) {
	s, err := gobuild.Find(ctx, name, near)
	if err != nil {
		return nil, err
	}
	if gobuild.IsImport(name) {
		name = s.Package
	}
	note := fmt.Sprintf("building %s for the simulation, from the source in %s", name, s.Dir)
	module, err := b.Cached(ctx, s, wasmTarget(b.Cache, programsAdvice), note)
	if err != nil {
		return nil, fmt.Errorf("build %s for the simulation: %w", name, err)
	}
	g := &Guest{File: module.File, held: []*gobuild.Built{module}}
	g.Compiled, err = module.Compiled(ctx, "compiling "+name+" for the simulation (cached until it changes)")
	if err != nil {
		g.Close()
		return nil, err
	}
	return g, nil
}

// BuildNear builds a program as WebAssembly, and returns the module's bytes. file is relative to
// the working directory. It caches nothing, and does not compile the module to machine code.
func BuildNear(ctx context.Context, file string) ([]byte, error) {
	s, err := gobuild.Find(ctx, file, ".")
	if err != nil {
		return nil, err
	}
	wasm, err := buildBytes(ctx, s, wasmTarget("", programsAdvice))
	if err != nil {
		return nil, fmt.Errorf("build %s for the simulation: %w", file, err)
	}
	return wasm, nil
}

// Build returns the guest of a program that contains peerlab, such as the one to embed in a
// release. program is its import path. The working directory must be inside the program's module.
// Build caches nothing.
func Build(ctx context.Context, program string) (wasm []byte, err error) {
	s, err := gobuild.Self().Source(ctx, program)
	if err == nil {
		wasm, err = buildBytes(ctx, s, ownTarget("", true))
	}
	return wasm, cannotBuild("guest", err)
}

// BuildNative is like Build, but returns the guest for native machines. It works on any system.
func BuildNative(ctx context.Context, program string) ([]byte, error) {
	s, err := gobuild.Self().Source(ctx, program)
	if err != nil {
		return nil, err
	}
	t := NativeTarget("-buildvcs=auto") // its peers report the version of the release
	t.OS, t.Arch, t.Tags = "linux", "amd64", t.Tags+","+ownTags
	return buildBytes(ctx, s, t)
}

// buildBytes builds a source in a temporary directory, and returns the program.
func buildBytes(ctx context.Context, s gobuild.Source, t gobuild.Target) ([]byte, error) {
	tmp, err := os.MkdirTemp("", "peerlab-guest-")
	if err != nil {
		return nil, err
	}
	defer func() { _ = os.RemoveAll(tmp) }()
	file := filepath.Join(tmp, "guest")
	if err := (gobuild.Builder{}).Build(ctx, s, t, file); err != nil {
		return nil, err
	}
	return os.ReadFile(file)
}
