package gobuild

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/system/gobuild/sockaddr"
)

// This file lets a running program find its own source, and set up a build that matches its binary:
// with the same module versions, build tags and settings. Simulations need that to rebuild the
// program for their machines.

// CompleteTag is the build tag that links in everything needed to run the machines of a simulation.
// When such a program rebuilds itself, the new build does not get this tag.
const CompleteTag = "peerlab_guest"

// Self returns the running program.
func Self() *Binary {
	b := &Binary{}
	b.file, _ = os.Executable() // only a rebuild needs the file, and it fails without one
	if b.info, _ = debug.ReadBuildInfo(); b.info != nil {
		b.Program = strings.TrimSuffix(b.info.Path, ".test") // the path of a test binary ends in .test
	}
	return b
}

// SourceError is returned if a program cannot build itself again, because Go or its source is missing.
type SourceError struct{ Err error }

func (e *SourceError) Error() string { return e.Err.Error() }

// Unwrap returns the cause.
func (e *SourceError) Unwrap() error { return e.Err }

// Source returns the source of the main package with an import path. If that is in the module of the
// binary, it is built like the binary: from the same modules, with the same tags and flags -X.
func (b *Binary) Source(ctx context.Context, program string) (Source, error) {
	if program == "" {
		return Source{}, &SourceError{errors.New("the import path of this program is unknown; build it in a module")}
	}
	if _, err := exec.LookPath("go"); err != nil {
		return Source{}, &SourceError{errors.New("\"go\" is not in PATH; install Go")}
	}
	s, err := b.findSource(ctx, program)
	if err != nil {
		return Source{}, &SourceError{err}
	}
	tags := slices.DeleteFunc(strings.Split(s.binary.Setting("-tags"), ","), func(tag string) bool { return tag == CompleteTag })
	s.Tags, s.sameModules = strings.Join(tags, ","), true
	return s, nil
}

func (b *Binary) findSource(ctx context.Context, program string) (Source, error) {
	if program == looseFiles { // as after "go run file.go"
		return b.looseSource()
	}
	// The build information applies only if the program is in the binary's main module.
	own := &Binary{file: b.file, Program: program}
	if b.info != nil && strings.HasPrefix(program+"/", b.info.Main.Path+"/") {
		own.info = b.info
	}
	root := own.module(ctx, filepath.Dir(b.file), ".")
	if root == "" {
		return Source{}, own.notFound("after a build with -trimpath, or if the source has moved, " +
			"the working directory must be in the module of " + program)
	}
	return Source{Dir: root, Package: program, binary: own}, nil
}

// matchBinary makes a job use the modules and settings that a binary was built with. These can differ from
// the go.mod file and from GOFLAGS, for example after "go build -modfile".
func (j *Job) matchBinary(ctx context.Context, b *Binary) error {
	replace, vendored, err := j.modulesOf(ctx, b)
	if err != nil {
		return err
	}
	// By default, the go command must ignore a vendor directory, which does not match the changed
	// go.mod file. The commands that get j.Flags override this -mod.
	j.Work, j.goFlags = "off", "-mod=readonly"
	// With the settings of the binary, Go's cache has most packages already.
	j.Env = append(j.Env, "GOWORK=off", "GOFLAGS="+j.goFlags, "GOEXPERIMENT="+b.Setting("GOEXPERIMENT"),
		"GOOS="+runtime.GOOS, "GOARCH="+runtime.GOARCH, "CGO_ENABLED="+b.Setting("CGO_ENABLED"))
	j.buildFlags = []string{"-buildvcs=false", fmt.Sprint("-trimpath=", b.trimmed())}
	if vendored {
		j.Flags = []string{"-mod=vendor"}
		return nil
	}
	mod, err := copyMod(j.Dir, j.Tmp)
	if err != nil {
		return err
	}
	j.Flags = []string{"-mod=mod", "-modfile=" + mod}
	_, err = j.Run(ctx, nil, slices.Concat([]string{"mod", "edit", "-fmt"}, replace, []string{mod})...)
	return err
}

// modulesOf returns the arguments for "go mod edit" that choose the modules of a binary. vendored is set
// if they came from the directory vendor, which may have other source than the modules.
func (g *Go) modulesOf(ctx context.Context, b *Binary) (replace []string, vendored bool, err error) {
	if b.info == nil {
		return nil, false, nil
	}
	deps := b.info.Deps
	if b.info.Main.Sum != "" || b.info.Main.Replace != nil { // the program is a dependency of the module in g.Dir
		deps = append(slices.Clone(deps), &b.info.Main)
	}
	for _, dep := range deps {
		used := dep
		if dep.Replace != nil {
			used = dep.Replace
		}
		replacement := used.Path + "@" + used.Version
		switch {
		case dep.Path == sockaddr.Module: // builds for simulated machines replace this module anyway
			continue
		case used.Version == "(devel)":
			if replacement, err = g.moduleDir(ctx, used); err != nil {
				return nil, false, err
			}
		case used.Sum == "":
			vendored = true
		}
		replace = append(replace, "-replace="+dep.Path+"="+replacement)
	}
	return replace, vendored, nil
}

// moduleDir returns the directory of a module without a version. It is a replacement with a path, or a
// module of a workspace. Paths begin at the workspace if there is one.
func (g *Go) moduleDir(ctx context.Context, m *debug.Module) (string, error) {
	switch relative := strings.HasPrefix(m.Path, "."); {
	case filepath.IsAbs(m.Path):
		return m.Path, nil
	case relative && filepath.IsAbs(g.Work):
		return filepath.Join(filepath.Dir(g.Work), m.Path), nil
	case relative:
		return filepath.Join(g.Dir, m.Path), nil
	}
	out, _ := g.Run(ctx, nil, "list", "-m", "-f={{.Dir}}", m.Path) // without output, there is no such directory
	dir := strings.TrimSpace(string(out))
	if dir == "" {
		return "", &SourceError{fmt.Errorf("this program was built in a workspace with the module %s, "+
			"which is missing; run the program in that workspace", m.Path)}
	}
	return dir, nil
}

// copyMod copies the go.mod file of the module at root into dir, and returns the path of the copy.
func copyMod(root, dir string) (string, error) {
	mod, err := os.ReadFile(filepath.Join(root, "go.mod"))
	if err != nil {
		return "", err
	}
	sums, err := os.ReadFile(filepath.Join(root, "go.sum"))
	if err != nil && !errors.Is(err, fs.ErrNotExist) { // a module without dependencies has no go.sum
		return "", err
	}
	path := filepath.Join(dir, "own.mod")
	return path, errors.Join(os.WriteFile(path, mod, 0o600), os.WriteFile(filepath.Join(dir, "own.sum"), sums, 0o600))
}
