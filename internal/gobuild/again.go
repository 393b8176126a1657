package gobuild

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// Own is what a running program builds from its own source.
type Own struct {
	*Binary
	Tests bool // the binary is a test
	// Helper is the import path of another program to build from the same modules, or "".
	Helper string
	// Note tells the user that the build begins. Many versions of a binary share a helper, so its note is
	// said only once.
	Note string
}

// Again builds a running program for another target, into the cache. If the source is the binary's, the
// ID of the binary becomes a shortcut to the result. Later calls then need neither Go nor the source.
func (b Builder) Again(ctx context.Context, o Own, t Target) (*Built, error) {
	id, err := identity(o.file)
	if err != nil {
		return nil, fmt.Errorf("read this program: %w", err)
	}
	anyVersion := fmt.Sprintln(o.Program, o.Tests, o.Helper, t.OS, t.Arch)
	vars := Source{binary: o.Binary, helper: o.Helper != ""}.vars(os.Getenv("GOFLAGS"))
	thisVersion := anyVersion + id + vars
	if p := b.shortcut(ctx, thisVersion, o.file, t); p != nil {
		return p, nil
	}
	if err := os.MkdirAll(b.Cache, 0o700); err != nil {
		return nil, unwritable(err)
	}
	defer b.lock(ctx, "lock-"+Sum([]byte(anyVersion)))()
	if p := b.shortcut(ctx, thisVersion, o.file, t); p != nil { // another process has built it meanwhile
		return p, nil
	}
	s, err := o.Source(ctx, o.Program)
	if err != nil {
		return nil, err
	}
	s.Tests = o.Tests
	if o.Helper != "" {
		s.Package, s.helper = o.Helper, true
	}
	earlier := b.labeled(anyVersion, t.kind())
	if earlier == "" || o.Helper == "" {
		b.announce(s, o.Note)
	}
	p, err := b.keep(ctx, s, t, earlier)
	if err != nil {
		return nil, err
	}
	b.label(p, anyVersion, "")
	files, err := s.files(ctx, t) // after the build, so that an edit during the build counts
	switch edited := newerThan(modified(o.file), files); {
	case err != nil: // the next run is only slower
	case edited == "":
		b.label(p, thisVersion, strings.Join(withFolders(files), "\n"))
	case o.Helper == "":
		b.say("%s is newer than this program, and peers get the newer source; build the program again", edited)
	}
	return p, nil
}

// shortcut returns the program with a label, or nil. The label lists the source.
//
// A binary can be built again after an edit, and get the same ID: the edit was undone, or it is in a file
// that only the target uses. So the label does not count if the binary and a listed path are both newer.
func (b Builder) shortcut(ctx context.Context, key, binary string, t Target) *Built {
	file := b.labeled(key, t.kind())
	if file == "" {
		return nil
	}
	label := labelFile(filepath.Dir(file), key)
	if made := modified(label); modified(binary).After(made) {
		paths, err := os.ReadFile(label)
		if err != nil || newerThan(made, strings.Split(string(paths), "\n")) != "" {
			return nil
		}
		_ = os.Chtimes(label, time.Time{}, time.Now()) // later edits do not concern this binary
	}
	p, err := b.hold(ctx, file)
	if err == nil && !exists(file) { // another process has just deleted it
		p.Close()
		return nil
	}
	return p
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
	return first(paths, func(path string) bool { return modified(path).After(t) })
}

// withFolders adds the folders of files. A folder changes when it gains or loses a file.
func withFolders(files []string) []string {
	paths := slices.Clone(files)
	for _, file := range files {
		paths = append(paths, filepath.Dir(file))
	}
	slices.Sort(paths)
	return slices.Compact(paths)
}

// listFiles makes "go list" print the files of each package outside the standard library, and the go.mod
// file of its module.
const listFiles = `-f={{define "files"}}{{range .}}	{{.}}{{end}}{{end}}` +
	`{{if and .Module (not .Standard)}}{{.Module.Dir}}	go.mod
{{.Dir}}{{template "files" .GoFiles}}{{template "files" .CgoFiles}}{{template "files" .IgnoredGoFiles}}` +
	`{{template "files" .SFiles}}{{template "files" .EmbedFiles}}{{end}}`

// files returns the files of a source that people can edit, for this system and for a target.
func (s Source) files(ctx context.Context, t Target) (files []string, err error) {
	err = s.withJob(ctx, Target{Tags: t.Tags}, func(j *Job) error {
		list := []string{"list", "-e", "-deps", fmt.Sprint("-test=", s.Tests), listFiles}
		args := slices.Concat(list, j.Flags, []string{j.Package})
		out, err := j.Run(ctx, nil, args...)
		if err == nil && t.OS != "" {
			var more []byte
			j.buildFor(t.OS, t.Arch)
			more, err = j.Run(ctx, nil, args...)
			out = append(out, more...)
		}
		for line := range strings.Lines(string(out)) {
			names := strings.Split(strings.TrimSpace(line), "\t") // after their folder
			for _, name := range names[1:] {
				file := filepath.Join(names[0], name)
				generated, unused := filepath.IsAbs(name), !s.Tests && strings.HasSuffix(name, "_test.go")
				if !generated && !unused && !j.InModuleCache(file) {
					files = append(files, file)
				}
			}
		}
		return err
	})
	return files, err
}
