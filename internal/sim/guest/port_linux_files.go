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

// filesFor returns the files of a package that only one of two systems has.
func (p *port) filesFor(k *pkg, system, other string) []string {
	has := func(system, name string) bool {
		c := build.Default
		c.GOOS, c.GOARCH, c.CgoEnabled, c.BuildTags = system, "wasm", false, strings.Split(p.Tags, ",")
		ok, _ := c.MatchFile(k.Dir, name) // the build reports what it cannot read
		return ok
	}
	return slices.DeleteFunc(k.allFiles(), func(name string) bool { return has(other, name) || !has(system, name) })
}

// unported returns the packages that lack files for Linux. It leaves out those of peerlab, and what they import.
func (p *port) unported() (all []*pkg) {
	ours := map[string]bool{}
	for _, k := range slices.Backward(p.packages) {
		switch {
		case ours[k.ImportPath] || k.Module != nil && k.Module.Path == "peerlab.example/peerlab":
			for _, path := range k.Imports {
				ours[path] = true
			}
		case k.Module != nil && !p.ported[k] && len(p.filesFor(k, "linux", "wasip1")) > 0:
			all = append(all, k)
		}
	}
	return all
}

// preferLinux ports the user's packages whose files for Linux are plain Go, unless they have their own for wasip1.
func (p *port) preferLinux() error {
	for _, k := range p.unported() {
		special := func(name string) bool {
			text, _ := os.ReadFile(filepath.Join(k.Dir, name))
			return needsKernel.Match(text)
		}
		if k.own() && len(p.filesFor(k, "wasip1", "plan9")) == 0 && !slices.ContainsFunc(p.filesFor(k, "linux", "wasip1"), special) {
			if _, err := p.useLinux(k); err != nil {
				return err
			}
		}
	}
	return nil
}

func (p *port) nameUnported() {
	if names := phrase.Each(p.unported(), func(k *pkg) string { return k.ImportPath }); len(names) > 0 {
		p.Say("these packages are simulated without their files for Linux: %s", strings.Join(names, ", "))
	}
}
