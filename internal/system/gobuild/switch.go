package gobuild

import (
	"context"
	"fmt"
	"go/version"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// NewerGoError is returned by Switch if the source requires a newer Go than the requested release.
type NewerGoError struct {
	File     string // go.mod or go.work
	Requires string // the version in its go line, such as "1.30.0"
	Release  string
}

func (e *NewerGoError) Error() string {
	return fmt.Sprintf("%s requires go %s; lower that go line to %s, or update peerlab",
		e.File, e.Requires, strings.TrimPrefix(e.Release, "go"))
}

// Switch makes g another release, such as "go1.26.8", which the go command may have to download.
// After an error, g is unchanged.
func (g *Go) Switch(ctx context.Context, release string) error {
	if err := g.checkGoLines(release); err != nil {
		return err
	}
	if !g.maySwitchTo(release) {
		return fmt.Errorf("GOTOOLCHAIN=%s forbids a switch to %s; set GOTOOLCHAIN=auto", g.goToolchain, release)
	}
	// "go run" and "go test" may have set GOROOT for their own toolchain.
	other := &Go{Dir: g.Dir, Env: slices.Concat(g.Env, []string{"GOROOT=", "GOTOOLCHAIN=" + release})}
	if err := other.readEnv(ctx); err != nil {
		return fmt.Errorf("the switch to %s failed: %w\nif Go cannot download it, install it and put it first in PATH",
			release, err)
	}
	g.Root, g.Version = other.Root, other.Version
	return nil
}

// maySwitchTo reports whether the user's GOTOOLCHAIN lets the go command get a release.
func (g *Go) maySwitchTo(release string) bool {
	if strings.HasSuffix(g.goToolchain, "path") { // forbids only downloads
		_, err := exec.LookPath(release)
		return err == nil
	}
	// Without "+auto", a name such as "local" or "go1.26.8" pins that toolchain.
	return strings.HasSuffix(g.goToolchain, "auto") || g.goToolchain == release
}

// checkGoLines returns an error if the module or its workspace requires a newer Go than release.
// A toolchain line is only a preference.
func (g *Go) checkGoLines(release string) error {
	for _, file := range []string{filepath.Join(enclosingModule(g.Dir), "go.mod"), g.Work} {
		if !filepath.IsAbs(file) { // there is no module, or no workspace
			continue
		}
		if requires := GoLine(file); version.Compare("go"+requires, release) > 0 {
			return &NewerGoError{File: file, Requires: requires, Release: release}
		}
	}
	return nil
}

var goLine = regexp.MustCompile(`(?m)^\s*go\s+(\d[\w.]*)`)

// GoLine returns the version that a go.mod or go.work file requires, such as "1.26.0", or "".
func GoLine(file string) string {
	text, _ := os.ReadFile(file) // the go command reports what it cannot read
	if found := goLine.FindSubmatch(text); found != nil {
		return string(found[1])
	}
	return ""
}
