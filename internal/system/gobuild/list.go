package gobuild

import (
	"context"
	"fmt"
	"maps"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"
)

// sourceListing lists the files of a program that people can edit: those outside the standard
// library and the module cache. It is used to notice edits.
type sourceListing struct {
	files []string
	dirs  map[string]string // the directory of each package, by import path
}

// listFiles makes "go list" print a line for each package outside the standard library. It has these
// fields between tabs: the import path, the directory, the directory of the module, and the files.
const listFiles = `-f={{define "files"}}{{range .}}	{{.}}{{end}}{{end}}` +
	`{{if and .Dir (not .Standard)}}{{.ImportPath}}	{{.Dir}}	{{with .Module}}{{.Dir}}{{end}}` +
	`{{template "files" .GoFiles}}{{template "files" .CgoFiles}}{{template "files" .IgnoredGoFiles}}` +
	`{{template "files" .SFiles}}{{template "files" .EmbedFiles}}{{end}}`

// list returns the editable files that a build uses, for this system and for the target t.
func (s Source) list(ctx context.Context, t Target) (sourceListing, error) {
	l := sourceListing{dirs: map[string]string{}}
	err := s.withJob(ctx, Target{Tags: t.Tags}, func(j *Job) error {
		list := []string{"list", "-e", "-deps", fmt.Sprint("-test=", s.Tests), listFiles}
		args := slices.Concat(list, j.Flags, j.Package)
		out, err := j.Run(ctx, nil, args...)
		if err == nil && t.OS != "" {
			var more []byte
			j.buildFor(t.OS, t.Arch)
			more, err = j.Run(ctx, nil, args...)
			out = append(out, more...)
		}
		for line := range strings.SplitSeq(string(out), "\n") {
			fields := strings.Split(line, "\t")
			if len(fields) < 3 {
				continue
			}
			importPath, dir, moduleDir, files := fields[0], fields[1], fields[2], fields[3:]
			if !j.InModuleCache(dir) {
				l.add(importPath, dir, moduleDir, files, s.Tests)
			}
		}
		return err
	})
	return l, err
}

// add adds a package, and the go.mod file of its module.
func (l *sourceListing) add(importPath, dir, moduleDir string, names []string, tests bool) {
	importPath, _, _ = strings.Cut(importPath, " ") // a package that is built for tests has a second word
	l.dirs[importPath] = dir
	if moduleDir != "" { // a vendored module has none, nor has a list of files
		l.files = append(l.files, filepath.Join(moduleDir, "go.mod"))
	}
	for _, name := range names {
		generated, unused := filepath.IsAbs(name), !tests && strings.HasSuffix(name, "_test.go")
		if !generated && !unused {
			l.files = append(l.files, filepath.Join(dir, name))
		}
	}
}

// paths returns the files and their directories. A directory changes when it gains or loses a file.
func (l sourceListing) paths() []string {
	paths := slices.Clone(l.files)
	for _, file := range l.files {
		paths = append(paths, filepath.Dir(file))
	}
	slices.Sort(paths)
	return slices.Compact(paths)
}

// editAfter describes a change of the source since a binary was built, or returns "". It ignores the
// times of directories, because the binary itself or the output of a run may be in one of them.
func (l sourceListing) editAfter(b *Binary, built time.Time) string {
	if file := newerThan(built, l.files); file != "" {
		return file + " is newer than this program"
	}
	if table := b.lines(); table != nil {
		for _, name := range slices.Sorted(maps.Keys(table.Files)) {
			if file := l.locate(name); isGo(file) && !exists(file) {
				return file + " was deleted after this program was built"
			}
		}
	}
	return ""
}

var moduleVersion = regexp.MustCompile(`@[^/]*`)

// locate returns the path of a file that a binary names, or "" if its package is not listed. After
// -trimpath, the name begins with an import path, which may have a version.
func (l sourceListing) locate(name string) string {
	dir := l.dirs[moduleVersion.ReplaceAllString(path.Dir(name), "")]
	if filepath.IsAbs(name) {
		dir, _ = filepath.EvalSymlinks(filepath.Dir(name)) // as in findGo; "" if the source has moved
	}
	for _, listed := range l.dirs {
		if dir == listed && dir != "" {
			return filepath.Join(dir, path.Base(name))
		}
	}
	return ""
}
