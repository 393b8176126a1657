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

// WebAssembly guests are built for GOOS=wasip1. To "port" a package is to build it from its files
// for Linux instead. A package with fallback files for "!linux" builds without that, but the
// simulation would then test other code than runs in production. This file ports such packages
// where that is safe, and tells the user about the others.

// needsKernel matches code that may build for a machine, but fail at run time: code that uses
// system calls, /proc and the like, or any third-party library, which might do so.
var needsKernel = regexp.MustCompile(`"(syscall|unsafe|os/exec|[\w-]+\.[\w.-]+/[^" ]+)"|"/(proc|sys|dev)\b`)

// filesFor returns the files of a package that build for system, but not for other, on an
// architecture.
func (p *wasmPort) filesFor(k *listedPackage, system, other, arch string) []string {
	has := func(system, name string) bool {
		c := build.Default
		c.GOOS, c.GOARCH, c.CgoEnabled, c.BuildTags = system, arch, false, strings.Split(p.Tags, ",")
		ok, _ := c.MatchFile(k.Dir, name) // the build reports what it cannot read
		return ok
	}
	return slices.DeleteFunc(k.allFiles(), func(name string) bool { return has(other, name) || !has(system, name) })
}

// linuxFiles returns the files of a package that only Linux has. dependsOnArch is set if they depend on the architecture.
func (p *wasmPort) linuxFiles(k *listedPackage) (files []string, dependsOnArch bool) {
	files = p.filesFor(k, "linux", "wasip1", "wasm")
	differs := func(arch string) bool { return !slices.Equal(files, p.filesFor(k, "linux", "wasip1", arch)) }
	return files, differs("amd64") || differs("arm64")
}

// unported returns the packages that have Linux-specific files, and are built without them. It
// skips peerlab's own packages, and what they import.
func (p *wasmPort) unported() (all []*listedPackage) {
	importedByPeerlab := map[string]bool{}
	for _, k := range slices.Backward(p.packages) {
		inPeerlab := k.Module != nil && k.Module.Path == "peerlab.example/peerlab"
		switch {
		case inPeerlab || importedByPeerlab[k.ImportPath]:
			for _, path := range k.Imports {
				importedByPeerlab[path] = true
			}
		case k.Module != nil && !p.ported[k]:
			if files, dependsOnArch := p.linuxFiles(k); len(files) > 0 || dependsOnArch {
				all = append(all, k)
			}
		}
	}
	return all
}

// preferLinux ports each package of the user whose Linux-specific files are the same on all
// architectures, and do not match needsKernel. It skips a package that has files written for
// wasip1.
func (p *wasmPort) preferLinux() error {
	for _, k := range p.unported() {
		mayNeedKernel := func(name string) bool {
			text, _ := os.ReadFile(filepath.Join(k.Dir, name))
			return needsKernel.Match(text)
		}
		files, dependsOnArch := p.linuxFiles(k)
		if !k.own() || dependsOnArch {
			continue
		}
		// A mere fallback for "!linux" also builds for Plan 9, so it is not in this list.
		writtenForWasip1 := p.filesFor(k, "wasip1", "plan9", "wasm")
		if len(writtenForWasip1) > 0 || slices.ContainsFunc(files, mayNeedKernel) {
			continue
		}
		if _, err := p.useLinuxFiles(k); err != nil {
			return err
		}
	}
	return nil
}

func (p *wasmPort) reportUnported() {
	if names := phrase.Each(p.unported(), func(k *listedPackage) string { return k.ImportPath }); len(names) > 0 {
		p.Say("these packages are simulated without their Linux-specific files: %s", strings.Join(names, ", "))
	}
}
