package guest

import (
	"context"
	"errors"
	"go/build/constraint"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/system/gobuild"
	"peerlab.example/peerlab/internal/system/gobuild/sockaddr"
)

// wasmPort builds a program whose packages may not support wasip1. A package that does not build is
// "ported": it gets its files for Linux, which find what they need in our versions of syscall and
// golang.org/x/sys/unix. All changes are in the overlay of the go command; no source is changed.
type wasmPort struct {
	*toolchain
	packages []*listedPackage        // of the program on Linux; in dependency order
	ported   map[*listedPackage]bool // the packages that use their files for Linux, or our replacements
	files    map[string][]byte       // new files by their real paths; nil deletes a file
}

const xSysUnix = "golang.org/x/sys/unix"

// build builds the program. After each failure, it ports the packages that may be the cause, and
// tries again. It begins with the packages that earlier builds had to port.
func (t *toolchain) build(ctx context.Context) error {
	packages, err := t.linuxPackages(ctx)
	if err != nil {
		return err
	}
	p := &wasmPort{toolchain: t, packages: packages, ported: map[*listedPackage]bool{}, files: map[string][]byte{}}
	p.useOwnReplacements()
	known := p.loadCache()
	for _, name := range known.packagesToPort(p) {
		if _, err := p.useLinuxFiles(p.find(name)); err != nil {
			return err
		}
	}
	// Also port the user's packages whose Linux files should work here, even if they would build
	// without them.
	if err := p.preferLinux(); err != nil {
		return err
	}
	for {
		replace, err := p.replacements(ctx)
		if err != nil {
			return err
		}
		failed := t.compile(ctx, replace)
		if failed == nil {
			known.save()
			p.reportUnported()
			return nil
		}
		if again, err := p.repair(failed, known); !again || err != nil {
			return errors.Join(p.explain(failed), err)
		}
	}
}

// find returns the package with an import path, or nil.
func (p *wasmPort) find(path string) *listedPackage {
	if i := slices.IndexFunc(p.packages, func(k *listedPackage) bool { return k.ImportPath == path }); i >= 0 {
		return p.packages[i]
	}
	return nil
}

// useOwnReplacements supplies our own code for the two libraries whose files for Linux cannot work
// on a simulated machine: x/sys/unix and go-sockaddr.
func (p *wasmPort) useOwnReplacements() {
	if k := p.find(xSysUnix); k != nil && k.Module != nil {
		p.ported[k] = true
		p.files[filepath.Join(k.Dir, "machine.go")], _ = overlays.ReadFile("overlay/x_sys_unix.go") // it is embedded
	}
	if k := p.find(sockaddr.Module); k != nil && k.Module != nil {
		p.ported[k] = true
		for _, name := range k.allFiles() {
			p.files[filepath.Join(k.Dir, name)] = nil
		}
		p.files[filepath.Join(k.Dir, "sockaddr.go")] = sockaddr.Source
	}
}

var (
	buildLine    = regexp.MustCompile(`(?m)^//(go:build| \+build) .*`)
	packageLine  = regexp.MustCompile(`(?m)^package\s+\w+\s*(//.*)?$|\z`)
	linuxSuffix  = regexp.MustCompile(`_(linux|arm64)\.go$`) // packages are listed for linux/arm64
	missingCode  = regexp.MustCompile(`undefined|missing method|build constraints exclude`)
	missingNames = regexp.MustCompile(`undefined: (\w+)\.\w+`)
)

// portedSuffix renames a file whose name would exclude it from a build for wasip1: a_linux.go
// becomes a_linux_ported.go.
const portedSuffix = "_ported.go"

// useLinuxFiles gives a package its files for Linux, and reports whether that is a change.
func (p *wasmPort) useLinuxFiles(k *listedPackage) (changed bool, err error) {
	if k == nil || k.Module == nil || p.ported[k] || len(k.GoFiles) == 0 {
		return false, nil
	}
	p.ported[k] = true
	before := len(p.files)
	for _, name := range k.IgnoredGoFiles {
		p.files[filepath.Join(k.Dir, name)] = nil
	}
	for _, name := range k.GoFiles {
		file := filepath.Join(k.Dir, name)
		text, err := os.ReadFile(file)
		switch {
		case err != nil:
			return false, err
		case linuxSuffix.MatchString(name):
			p.files[file] = nil
			file = strings.TrimSuffix(file, ".go") + portedSuffix
		case !buildLine.Match(text): // the file builds on all systems as it is
			continue
		}
		p.files[file] = forAllSystems(text)
	}
	return len(p.files) > before, nil
}

// forAllSystems removes the build constraints of a file. A constraint on the Go version stays,
// because it selects the file's language version. Lines after the package clause may be in a
// string, and stay, too.
func forAllSystems(text []byte) []byte {
	head := packageLine.FindIndex(text)[0]
	versionOnly := func(line []byte) []byte {
		if x, err := constraint.Parse(string(line)); err == nil && constraint.IsGoBuild(string(line)) {
			if version := constraint.GoVersion(x); version != "" {
				return []byte("//go:build " + version)
			}
		}
		return nil
	}
	return append(buildLine.ReplaceAllFunc(text[:head], versionOnly), text[head:]...)
}

// repair ports the packages that may be the cause of a failed build, and reports whether it is worth
// building again.
func (p *wasmPort) repair(failed error, known *portCache) (again bool, err error) {
	for _, f := range splitFailures(failed) {
		k := p.find(f.name)
		// In the user's own package, any error other than missing code is an ordinary mistake.
		if k == nil || k.own() && !missingCode.MatchString(f.text) {
			continue
		}
		for _, suspect := range append(p.incompleteImports(k, f.text), k) {
			changed, err := p.useLinuxFiles(suspect)
			if err != nil {
				return false, err
			}
			if changed {
				again = true
				known.add(k, suspect)
				break
			}
		}
	}
	return again, nil
}

// incompleteImports returns the imports of k that lack a name: those for which the compiler's
// output says "undefined: pkg.Name".
func (p *wasmPort) incompleteImports(k *listedPackage, output string) (imports []*listedPackage) {
	for _, found := range missingNames.FindAllStringSubmatch(output, -1) {
		packageName := found[1]
		for _, path := range k.Imports {
			if imported := p.find(path); imported != nil && imported.Name == packageName {
				imports = append(imports, imported)
			}
		}
	}
	return imports
}

// replacements writes the new files, and returns the entries of the overlay.
//
// The go command refuses to replace files in the module cache. So a changed module from there gets a
// replace directive, to a directory that exists only in the overlay. The path of this directory is relative,
// because it becomes a part of the program.
func (p *wasmPort) replacements(ctx context.Context) (map[string]string, error) {
	moved := map[string]*module{} // by the relative path of the directory
	for k := range p.ported {
		if p.InModuleCache(k.Dir) {
			moved["./.peerlab/"+strings.ReplaceAll(k.Module.Path, "/", "+")] = k.Module
		}
	}
	replace := map[string]string{}
	root, err := p.redirect(ctx, moved, replace)
	if err != nil {
		return nil, err
	}
	for dir, m := range moved {
		if err := m.mirror(filepath.Join(root, dir), replace); err != nil {
			return nil, err
		}
	}
	for file, text := range p.files {
		ours := p.copyOf(file)
		for dir, m := range moved {
			if rest, ok := strings.CutPrefix(file, m.Dir+string(filepath.Separator)); ok {
				file = filepath.Join(root, dir, rest)
			}
		}
		if text == nil {
			replace[file] = "" // the go command treats the file as deleted
			continue
		}
		replace[file] = ours
		if err := os.WriteFile(ours, text, 0o600); err != nil {
			return nil, err
		}
	}
	return replace, nil
}

// copyOf returns where the new text of a file is written.
func (p *wasmPort) copyOf(file string) string {
	return filepath.Join(p.Tmp, gobuild.Sum([]byte(file))+".go")
}

// redirect replaces modules by directories, in a copy of the go.work or go.mod file. It adds the copy to
// the overlay, and returns the directory at which the relative paths begin.
func (p *wasmPort) redirect(ctx context.Context, moved map[string]*module, replace map[string]string) (string, error) {
	if len(moved) == 0 {
		return "", nil
	}
	kind, file, root := "work", p.Work, filepath.Dir(p.Work)
	if inWorkspace := filepath.IsAbs(p.Work); !inWorkspace {
		out, err := p.Run(ctx, nil, slices.Concat([]string{"list", "-m", "-f={{.Dir}}\n{{.GoMod}}"}, p.Flags)...)
		if err != nil {
			return "", err
		}
		kind = "mod"
		root, file, _ = strings.Cut(strings.TrimSpace(string(out)), "\n")
	}
	if filepath.Dir(file) != p.Tmp { // a file in Tmp is a copy already, which go may have to update
		text, err := os.ReadFile(file)
		replace[file] = filepath.Join(p.Tmp, "ported."+kind)
		file = replace[file]
		if err != nil {
			return "", err
		}
		if err := os.WriteFile(file, text, 0o600); err != nil {
			return "", err
		}
	}
	args := []string{kind, "edit"}
	for dir, m := range moved {
		args = append(args, "-replace="+m.Path+"@"+m.Version+"="+dir)
	}
	_, err := p.Run(ctx, nil, append(args, file)...)
	return root, err
}

// mirror adds entries to an overlay that show the files of a module in another directory.
func (m *module) mirror(dir string, replace map[string]string) error {
	err := fs.WalkDir(os.DirFS(m.Dir), ".", func(path string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() {
			replace[filepath.Join(dir, path)] = filepath.Join(m.Dir, path)
		}
		return err
	})
	replace[filepath.Join(dir, "go.mod")] = m.GoMod // old modules have none among their files
	return err
}
