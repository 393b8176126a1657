package machine

import (
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
)

// RealCheckpoint is what a world had seen of its RealFiles when it was copied. The copy equals a
// new start only while all of that is still true, including the absence of a file.
type RealCheckpoint struct {
	files   *RealFiles
	read    map[string]*inode
	seen    map[string]fs.FileInfo
	sources []string
}

// Checkpoint saves what machines have seen so far.
func (r *RealFiles) Checkpoint() RealCheckpoint {
	return RealCheckpoint{r, maps.Clone(r.read), maps.Clone(r.seen), r.sources()}
}

// Restore makes the RealFiles forget what machines have seen since the checkpoint.
func (c RealCheckpoint) Restore() {
	c.files.read, c.files.seen = maps.Clone(c.read), maps.Clone(c.seen)
}

// IsStale reports whether a file has changed since a machine saw it. The entries of a directory
// matter only if a program has listed it.
func (c RealCheckpoint) IsStale() bool {
	listed := map[string]bool{}
	for _, n := range c.read {
		listed[n.real.path] = n.kind == directory
	}
	for file, old := range c.seen {
		now, _ := os.Lstat(file)
		switch {
		case old == nil && now == nil:
		case old == nil || now == nil || old.Mode() != now.Mode():
			return true
		case (!old.IsDir() || listed[file]) && !isSameVersion(old, now):
			return true
		}
	}
	return !slices.Equal(c.sources, c.files.sources())
}

// sources returns the real path of each mount, without links.
func (r *RealFiles) sources() (paths []string) {
	for _, m := range r.mounts {
		path, _ := filepath.EvalSymlinks(m.From) // "" if it is missing
		paths = append(paths, path)
	}
	return paths
}

// lstat is os.Lstat. It notes the first result for each file.
func (r *RealFiles) lstat(file string) (fs.FileInfo, error) {
	info, err := os.Lstat(file)
	if _, known := r.seen[file]; !known {
		r.seen[file] = info
	}
	return info, err
}

func isSameVersion(a, b fs.FileInfo) bool {
	return os.SameFile(a, b) && a.Size() == b.Size() && a.ModTime().Equal(b.ModTime())
}
