package guest

import (
	"go/build"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/lib/phrase"
)

// A package with files for "!linux" builds without a port, but not from the code that runs in production.

// needsKernel matches code that may build for a machine, and still fail there. Any library may make system calls.
var needsKernel = regexp.MustCompile(`"(syscall|unsafe|os/exec|[\w-]+\.[\w.-]+/[^" ]+)"|"/(proc|sys|dev)\b`)

// filesFor returns the files of a package that only one of two systems has, on one architecture.
func (p *wasmPort) filesFor(k *listedPackage, system, other, arch string) []string {
	has := func(system, name string) bool {
		c := build.Default
		c.GOOS, c.GOARCH, c.CgoEnabled, c.BuildTags = system, arch, false, strings.Split(p.Tags, ",")
		ok, _ := c.MatchFile(k.Dir, name) // the build reports what it cannot read
		return ok
	}
	return slices.DeleteFunc(k.allFiles(), func(name string) bool { return has(other, name) || !has(system, name) })
}

// linuxFiles returns the files of a package that only Linux has. ofOneCPU is set if they depend on the architecture.
func (p *wasmPort) linuxFiles(k *listedPackage) (files []string, ofOneCPU bool) {
	files = p.filesFor(k, "linux", "wasip1", "wasm")
	differs := func(arch string) bool { return !slices.Equal(files, p.filesFor(k, "linux", "wasip1", arch)) }
	return files, differs("amd64") || differs("arm64")
}

// unported returns the packages that lack files for Linux. It leaves out those of peerlab, and what they import.
func (p *wasmPort) unported() (all []*listedPackage) {
	ours := map[string]bool{}
	for _, k := range slices.Backward(p.packages) {
		switch {
		case ours[k.ImportPath] || k.Module != nil && k.Module.Path == "peerlab.example/peerlab":
			for _, path := range k.Imports {
				ours[path] = true
			}
		case k.Module != nil && !p.ported[k]:
			if files, ofOneCPU := p.linuxFiles(k); len(files) > 0 || ofOneCPU {
				all = append(all, k)
			}
		}
	}
	return all
}

// preferLinux ports the user's packages whose files for Linux are plain Go, unless they have their own for wasip1.
func (p *wasmPort) preferLinux() error {
	for _, k := range p.unported() {
		special := func(name string) bool {
			text, _ := os.ReadFile(filepath.Join(k.Dir, name))
			return needsKernel.Match(text)
		}
		files, ofOneCPU := p.linuxFiles(k)
		if k.own() && !ofOneCPU && len(p.filesFor(k, "wasip1", "plan9", "wasm")) == 0 && !slices.ContainsFunc(files, special) {
			if _, err := p.useLinuxFiles(k); err != nil {
				return err
			}
		}
	}
	return nil
}

func (p *wasmPort) reportUnported() {
	if names := phrase.Each(p.unported(), func(k *listedPackage) string { return k.ImportPath }); len(names) > 0 {
		p.Say("these packages are simulated without their Linux-specific files: %s", strings.Join(names, ", "))
	}
}
