package guest

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/lib/atomicfile"
	"peerlab.example/peerlab/internal/system/gobuild"
)

// A package that does not build for wasip1 is "ported": it is built from its files for Linux
// instead. This file lists the packages of a program with those files, and caches which of them had
// to be ported.

// listedPackage is a package, as "go list" describes it for Linux.
type listedPackage struct {
	ImportPath, Name, Dir            string
	Standard                         bool
	GoFiles, IgnoredGoFiles, Imports []string
	Module                           *module // nil for the standard library, and for a program that is a file
}

type module struct {
	Path, Version, Dir, GoMod string
	Main                      bool
}

// own reports whether a package is the user's, and not a library.
func (k *listedPackage) own() bool { return !k.Standard && (k.Module == nil || k.Module.Main) }

// allFiles returns the Go files of a package for all systems.
func (k *listedPackage) allFiles() []string { return slices.Concat(k.GoFiles, k.IgnoredGoFiles) }

// sum returns a checksum of the source of a package.
func (k *listedPackage) sum() string {
	var all []byte
	for _, name := range k.allFiles() {
		text, _ := os.ReadFile(filepath.Join(k.Dir, name)) // the build reports what it cannot read
		all = fmt.Append(all, name, gobuild.Sum(text))
	}
	return gobuild.Sum(all)
}

// linuxPackages lists the packages of a program, without their test files. It asks for linux/arm64,
// which has the word size and byte order of wasm, and which nearly all libraries support. The tags
// purego and noasm make libraries avoid assembly.
func (t *toolchain) linuxPackages(ctx context.Context) ([]*listedPackage, error) {
	args := slices.Concat([]string{"list"}, t.Flags, []string{
		"-e", "-deps", fmt.Sprint("-test=", t.Tests), "-tags=" + t.Tags + ",purego,noasm",
		"-json=ImportPath,Name,Dir,Standard,GoFiles,IgnoredGoFiles,Imports,Module",
	}, t.Package)
	out, err := t.Run(ctx, []string{"GOOS=linux", "GOARCH=arm64"}, args...)
	if err != nil {
		return nil, err
	}
	var packages []*listedPackage
	isTest := func(name string) bool { return strings.HasSuffix(name, "_test.go") }
	for list := json.NewDecoder(bytes.NewReader(out)); list.More(); {
		k := new(listedPackage)
		if err := list.Decode(k); err != nil {
			return nil, fmt.Errorf("read the output of go list: %w", err)
		}
		k.ImportPath, _, _ = strings.Cut(k.ImportPath, " ") // a package that is built for tests has a second word
		for i, path := range k.Imports {
			k.Imports[i], _, _ = strings.Cut(path, " ")
		}
		k.GoFiles, k.IgnoredGoFiles = slices.DeleteFunc(k.GoFiles, isTest), slices.DeleteFunc(k.IgnoredGoFiles, isTest)
		packages = append(packages, k)
	}
	return packages, nil
}

// portsDir is the directory in the cache with a portCache for each program.
const portsDir = "ports"

// portCache records which packages of a program had to be ported, so that the next build need not
// fail first.
type portCache struct {
	file    string // "" without a cache
	repairs []portRepair
	changed bool
}

// portRepair records that the package Failed did not build until Ported was ported, which may be
// the same one. It stays valid while the source of both has the checksum Sum.
type portRepair struct{ Failed, Ported, Sum string }

// loadCache returns the portCache of the program, for this version of Go and of our additions to
// it.
func (p *wasmPort) loadCache() *portCache {
	if p.cache == "" || len(p.packages) == 0 {
		return &portCache{}
	}
	main := p.packages[len(p.packages)-1]
	key := fmt.Append(nil, main.ImportPath, main.Dir, p.Tags, p.Version, additionsSum())
	m := &portCache{file: filepath.Join(p.cache, portsDir, gobuild.Sum(key))}
	if text, err := os.ReadFile(m.file); err != nil || json.Unmarshal(text, &m.repairs) != nil {
		m.repairs = nil // the build finds them again
	}
	return m
}

// packagesToPort drops outdated repairs, and returns the packages that the remaining repairs port.
func (m *portCache) packagesToPort(p *wasmPort) (paths []string) {
	m.repairs = slices.DeleteFunc(m.repairs, func(r portRepair) bool {
		failed, ported := p.find(r.Failed), p.find(r.Ported)
		return failed == nil || ported == nil || r.Sum != failed.sum()+ported.sum()
	})
	for _, r := range m.repairs {
		paths = append(paths, r.Ported)
	}
	return paths
}

func (m *portCache) add(failed, ported *listedPackage) {
	m.repairs = append(m.repairs, portRepair{failed.ImportPath, ported.ImportPath, failed.sum() + ported.sum()})
	m.changed = true
}

// save writes the cache, and marks its directory as used. If that fails, the next build is only
// slower.
func (m *portCache) save() {
	if m.file == "" {
		return
	}
	dir, now := filepath.Dir(m.file), time.Now()
	if text, err := json.Marshal(m.repairs); m.changed && err == nil && os.MkdirAll(dir, 0o700) == nil {
		_ = atomicfile.Write(m.file, 0o600, false, text)
	}
	_ = os.Chtimes(dir, now, now)
}
