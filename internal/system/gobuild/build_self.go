package gobuild

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"
)

// Own describes a build that a running program makes from its own source, for example as
// WebAssembly or for Linux.
type Own struct {
	*Binary
	Tests bool // the binary is a test
	// Helper is the import path of another program to build from the same modules, or "".
	Helper string
	// Unchanged makes it an error if the source has changed since the binary was built.
	Unchanged bool
	// Note tells the user that the build begins. For a Helper, it is printed only at the first
	// build, because many versions of a binary share the same helper.
	Note string
}

// labels returns the keys that lead to the build in the cache: one that all versions of the binary
// share, and one for this version.
func (o Own) labels(t Target) (anyVersion, thisVersion string, err error) {
	id, err := ProgramID(o.file)
	if err != nil {
		return "", "", fmt.Errorf("read this program: %w", err)
	}
	anyVersion = fmt.Sprintln(o.Program, o.Tests, o.Helper, t.OS, t.Arch, t.Tags, t.Flags)
	vars := Source{binary: o.Binary, otherProgram: o.Helper != ""}.varFlags(os.Getenv("GOFLAGS"))
	return anyVersion, anyVersion + id + vars, nil
}

// CheckAgain returns an error if Again would have to build, but lacks the source or a toolchain.
// It builds nothing.
func (b Builder) CheckAgain(ctx context.Context, o Own, t Target) error {
	_, thisVersion, err := o.labels(t)
	if err != nil {
		return err
	}
	if p := b.shortcut(ctx, o.Binary, thisVersion, builtAt(o.file), t); p != nil {
		p.Close()
		return nil
	}
	s, err := o.Source(ctx, o.Program)
	if err != nil {
		return err
	}
	return s.CheckGo(ctx, t)
}

// Again rebuilds a running program for another target, into the cache. If the source has not
// changed since the binary was built, the cache also records a "shortcut" from the binary's build
// ID to the result. Later calls then need neither Go nor the source.
func (b Builder) Again(ctx context.Context, o Own, t Target) (*Built, error) {
	anyVersion, thisVersion, err := o.labels(t)
	if err != nil {
		return nil, err
	}
	built := builtAt(o.file)
	if p := b.shortcut(ctx, o.Binary, thisVersion, built, t); p != nil {
		return p, nil
	}
	if err := os.MkdirAll(b.Cache, 0o700); err != nil {
		return nil, unwritable(err)
	}
	defer b.lock(ctx, "lock-"+Sum([]byte(anyVersion)))()
	if p := b.shortcut(ctx, o.Binary, thisVersion, built, t); p != nil { // another process has built it meanwhile
		return p, nil
	}
	s, err := o.Source(ctx, o.Program)
	if err != nil {
		return nil, err
	}
	s.Tests = o.Tests
	if o.Helper != "" {
		s.Package, s.moreFiles, s.otherProgram = o.Helper, nil, true
	}
	if err := o.checkCheckout(ctx, s); err != nil {
		return nil, err
	}
	// An earlier build saves linking if it is still up to date; see reuse.
	earlier := b.findLabeled(anyVersion, t.cacheLayout())
	if earlier == "" || o.Helper == "" {
		defer b.announce(ctx, s, o.Note)()
	}
	p, err := b.buildIntoCache(ctx, s, t, earlier)
	if err != nil {
		return nil, err
	}
	b.setLabel(p, anyVersion, "")
	source, err := s.list(ctx, t) // after the build, so that an edit during the build counts
	switch editNote := source.editAfter(o.Binary, built); {
	case err != nil: // without the list there is no shortcut, which only costs time
	case editNote == "":
		b.setLabel(p, thisVersion, s.Dir+"\n"+strings.Join(source.paths(), "\n"))
	case o.Unchanged:
		p.Close()
		return nil, fmt.Errorf("%s; rebuild the program", editNote)
	case o.Helper == "":
		b.say("%s, so peers use the newer source; rebuild the program", editNote)
	}
	return p, nil
}

// shortcut returns the cached program that has the label key, or nil if it is missing or may be
// stale. A label is a small file in the cache that leads from a key to a program. This one lists
// the directory of the source, and then its paths. built is when the running binary, self, was built.
//
// A binary can be built again after an edit, and get the same ID: the edit was undone, or it is in
// a file that only the target uses. So the label is ignored if both the binary and a listed path
// are newer than the label.
func (b Builder) shortcut(ctx context.Context, self *Binary, key string, built time.Time, t Target) *Built {
	file := b.findLabeled(key, t.cacheLayout())
	if file == "" {
		return nil
	}
	label := labelFile(filepath.Dir(file), key)
	text, err := os.ReadFile(label)
	dir, paths, _ := strings.Cut(string(text), "\n")
	made := modified(label)
	if err == nil && self.isFromOtherCheckout(ctx, dir, built.After(made)) {
		return nil
	}
	if built.After(made) {
		if err != nil || newerThan(made, strings.Split(paths, "\n")) != "" {
			return nil
		}
		_ = os.Chtimes(label, time.Time{}, time.Now()) // later edits do not concern this binary
	}
	p, err := b.hold(ctx, file)      // locks it against deletion
	if err == nil && !exists(file) { // another process has just deleted it
		p.Close()
		return nil
	}
	return p
}

// inGoCache matches the directory of a binary that "go run" or "go tool" keeps.
var inGoCache = regexp.MustCompile(`^[0-9a-f]{64}-d$`)

// builtAt returns when the go command has last compared a binary with its source. "go run" does that
// before each start, and leaves the time of the file as it is.
func builtAt(binary string) time.Time {
	if inGoCache.MatchString(filepath.Base(filepath.Dir(binary))) {
		return time.Now()
	}
	return modified(binary)
}

// modified returns when a file has last changed, or the zero time if it is missing.
func modified(path string) time.Time {
	info, err := os.Stat(path)
	if err != nil {
		return time.Time{}
	}
	return info.ModTime()
}

// newerThan returns one of the paths that has changed after a time, or "".
func newerThan(t time.Time, paths []string) string {
	return firstMatch(paths, func(path string) bool { return modified(path).After(t) })
}
