package snapshot

import (
	"cmp"
	"errors"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// maxCopies limits the bytes that a snapshot copies. Most of a large container image is programs,
// which nobody changes.
const maxCopies = 256 << 20

// Snapshot is the state of the files below some directories.
type Snapshot struct {
	// included is true for each directory that the snapshot covers, and false for each path that it
	// skips.
	included map[string]bool
	files    map[string]*fileState
	order    []string // the keys of files, each directory before what it has
	copies   string   // the path of the backup file, which has all saved contents in a row

	// watched has the files of each mount that may belong either to the user or to the image.
	// Restoring such a mount could destroy the user's data, so Restore only fails if it has
	// changed.
	watched map[string]map[string]*fileState
}

// fileState is the state of a file, a directory or a link.
type fileState struct {
	mode         fs.FileMode
	owner, group int
	size         int64
	changed      time.Time
	target       string // of a link
	copyOffset   int64  // where its content is in the backup file, or -1 if it was not saved
}

// Take records the files of this container, except for the paths in excluded. It creates a backup
// file at backupPath, which must be below one of those paths.
func Take(backupPath string, excluded ...string) (*Snapshot, error) {
	mounts, unclear, err := readMounts()
	if err != nil {
		return nil, err
	}
	s := &Snapshot{included: mounts, copies: backupPath}
	for _, path := range excluded {
		s.included[path] = false
	}
	return s, errors.Join(s.watch(unclear), s.take(maxCopies))
}

// watch notes the files of directories that Restore must not touch. Restore fails if they have changed.
func (s *Snapshot) watch(dirs []string) (err error) {
	s.watched = map[string]map[string]*fileState{}
	for _, dir := range dirs {
		if s.watched[dir], err = s.list(dir); err != nil {
			return err
		}
	}
	return nil
}

// list returns the present files of a mount.
func (s *Snapshot) list(point string) (map[string]*fileState, error) {
	files := map[string]*fileState{}
	return files, s.walkDir(point, func(path string, f *fileState) error {
		files[path] = f
		return nil
	})
}

// TakeDir records the files of dir. It creates a backup file at backupPath, which must be outside
// of dir.
func TakeDir(backupPath, dir string) (*Snapshot, error) {
	s := &Snapshot{included: map[string]bool{dir: true}, copies: backupPath}
	return s, s.take(maxCopies)
}

func (s *Snapshot) take(budget int64) error {
	s.files = map[string]*fileState{}
	err := s.walk(func(path string, f *fileState) error {
		s.files[path], s.order = f, append(s.order, path)
		return nil
	})
	if err != nil {
		return err
	}
	return s.copyFiles(budget)
}

// walk visits all files that are part of the snapshot. It leaves out what this process may not read.
func (s *Snapshot) walk(visit func(path string, f *fileState) error) error {
	for _, root := range slices.Sorted(maps.Keys(s.included)) {
		if !s.included[root] {
			continue
		}
		if err := s.walkDir(root, visit); err != nil {
			return err
		}
	}
	return nil
}

// walkDir visits the files below root. It skips every other path that is a key of included, whether
// its value is true or false.
func (s *Snapshot) walkDir(root string, visit func(path string, f *fileState) error) error {
	return filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		if _, listed := s.included[path]; listed && path != root {
			return skip(entry)
		}
		var f *fileState
		if err == nil {
			f, err = describe(path)
		}
		if errors.Is(err, fs.ErrPermission) || errors.Is(err, fs.ErrNotExist) {
			return skip(entry)
		}
		if err != nil {
			return err
		}
		return visit(path, f)
	})
}

// skip returns the result with which a walk leaves out one entry.
func skip(entry fs.DirEntry) error {
	if entry != nil && entry.IsDir() {
		return fs.SkipDir
	}
	return nil
}

func describe(path string) (*fileState, error) {
	info, err := os.Lstat(path)
	if err != nil {
		return nil, err
	}
	stat := info.Sys().(*syscall.Stat_t) //nolint:forcetypeassert // on Linux
	f := &fileState{mode: info.Mode(), owner: int(stat.Uid), group: int(stat.Gid), copyOffset: -1}
	switch f.mode.Type() {
	case 0: // a regular file
		f.size, f.changed = info.Size(), info.ModTime()
	case fs.ModeSymlink:
		f.target, err = os.Readlink(path)
	}
	return f, err
}

// copyFiles saves the files that a program could change, the most likely first, as far as they fit in a budget.
func (s *Snapshot) copyFiles(budget int64) error {
	paths := slices.DeleteFunc(slices.Clone(s.order), func(path string) bool {
		writable := func(path string) bool { return unix.Access(path, unix.W_OK) == nil }
		return !s.files[path].mode.IsRegular() || !writable(path) && !writable(filepath.Dir(path))
	})
	slices.SortStableFunc(paths, func(a, b string) int {
		return cmp.Or(cmp.Compare(rank(a), rank(b)), cmp.Compare(s.files[a].size, s.files[b].size))
	})
	out, err := os.OpenFile(s.copies, os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	var used int64
	for _, path := range paths {
		f := s.files[path]
		if used+f.size > budget {
			continue
		}
		if appendFile(out, used, path, f.size) == nil { // otherwise, Restore tells if it matters
			f.copyOffset, used = used, used+f.size
		}
	}
	return out.Close()
}

// rank orders files for the backup. It is 1 in the directories for programs, which rarely change,
// and 0 elsewhere.
func rank(path string) int {
	top, _, _ := strings.Cut(strings.TrimPrefix(path, "/"), "/")
	if slices.Contains([]string{"usr", "bin", "sbin", "lib", "lib64"}, top) {
		return 1
	}
	return 0
}

func appendFile(out *os.File, at int64, path string, size int64) error {
	in, err := os.Open(path)
	if err != nil {
		return err
	}
	defer func() { _ = in.Close() }()
	_, err = io.CopyN(io.NewOffsetWriter(out, at), in, size)
	return err
}
