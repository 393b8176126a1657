package fast

import (
	"bytes"
	"cmp"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing/synctest"
	"time"

	"peerlab.example/peerlab/internal/sim/seeded"
)

// A peer's next life gets copies of its files. So the descriptors, file locks and memory mappings that
// an earlier life has left open refer to deleted files.

func (p *place) snapshotDir() string { return filepath.Join(p.sim.root, p.name+" saved") }

// saveFiles copies the peer's directory, if it has one.
func (p *place) saveFiles() (err error) {
	dir := p.sim.dir(p.name)
	if !exists(dir) {
		return nil
	}
	if !seeded.Built { // other goroutines must not write meanwhile, and only one may call Wait
		p.sim.saving <- struct{}{}
		defer func() { <-p.sim.saving }()
		synctest.Wait()
	}
	return copyTree(dir, p.snapshotDir())
}

// restoreFiles replaces the peer's directory by the result of saveFiles.
func (p *place) restoreFiles() (err error) {
	dir, saved := p.sim.dir(p.name), p.snapshotDir()
	if state := p.disk.Load(); state != nil {
		_ = p.sim.disks.Set(p.name, "ok") // otherwise the next calls fail
		defer func() { err = errors.Join(err, p.sim.disks.Set(p.name, *state)) }()
	}
	if err := os.RemoveAll(dir); err != nil || !exists(saved) {
		return err
	}
	if p.sim.breaksDisks() { // it is another file system
		return errors.Join(copyTree(saved, dir), os.RemoveAll(saved))
	}
	return os.Rename(saved, dir)
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return !errors.Is(err, fs.ErrNotExist)
}

func isInside(dir, path string) bool { return strings.HasPrefix(path, dir+string(filepath.Separator)) }

// hasFiles reports whether a directory has more than directories.
func hasFiles(dir string) bool {
	entries, _ := os.ReadDir(dir)
	for _, e := range entries {
		if !e.IsDir() || hasFiles(filepath.Join(dir, e.Name())) {
			return true
		}
	}
	return false
}

// copyTree copies a file or a directory, with modes and modification times.
func copyTree(from, to string) error {
	info, err := os.Lstat(from)
	switch {
	case err != nil:
		return err
	case info.IsDir():
		err = copyDir(from, to)
	case info.Mode().IsRegular():
		err = copyFile(from, to, info.Size())
	case info.Mode()&fs.ModeSymlink != 0:
		target, err := os.Readlink(from)
		return cmp.Or(err, os.Symlink(target, to))
	default:
		_ = os.Link(from, to) // a socket or a pipe has no data to lose
		return nil
	}
	return cmp.Or(err, os.Chmod(to, info.Mode()), os.Chtimes(to, time.Time{}, info.ModTime()))
}

func copyDir(from, to string) error {
	entries, err := os.ReadDir(from)
	if err := cmp.Or(err, os.Mkdir(to, 0o700)); err != nil {
		return err
	}
	for _, e := range entries {
		err := copyTree(filepath.Join(from, e.Name()), filepath.Join(to, e.Name()))
		if err != nil && !errors.Is(err, fs.ErrNotExist) { // a subprocess may have deleted it
			return err
		}
	}
	return nil
}

// copyFile keeps holes, because some databases map sparse files of gigabytes.
func copyFile(from, to string, size int64) (err error) {
	src, err := os.Open(from)
	if err != nil {
		return err
	}
	defer func() { _ = src.Close() }()
	dst, err := os.Create(to)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, dst.Truncate(size), dst.Close()) }()
	chunk := make([]byte, min(size, 64<<10))
	for at := int64(0); at < size; at = nextData(src, at+int64(len(chunk)), size) {
		n, err := src.ReadAt(chunk, at)
		if err != nil && !errors.Is(err, io.EOF) {
			return err
		}
		if bytes.Count(chunk[:n], []byte{0}) == n {
			continue
		}
		if _, err := dst.WriteAt(chunk[:n], at); err != nil {
			return err
		}
	}
	return nil
}

// nextData skips a hole at an offset, if the system can tell.
func nextData(f *os.File, at, size int64) int64 {
	const seekData = 3
	if runtime.GOOS != "linux" || at >= size {
		return at
	}
	next, err := f.Seek(at, seekData)
	if errors.Is(err, syscall.ENXIO) {
		return size
	}
	return max(at, next)
}
