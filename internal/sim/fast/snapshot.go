package fast

import (
	"bytes"
	"cmp"
	"errors"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"syscall"
	"testing/synctest"
	"time"

	"peerlab.example/peerlab/internal/sim/seeded"
)

// This file saves the files of a peer when it is killed, and restores them later. A killed peer's
// goroutines still run for a while in this process, and what they write must not last.

// dirSnapshot is a copy of a directory tree in memory. A directory comes before its entries.
type dirSnapshot []savedFile

type savedFile struct {
	fs.FileInfo
	path   string
	target string // of a symbolic link
	// chunks has the data of a regular file, by offset; the rest is zeros. It is nil for special and
	// unreadable files, which are not written back.
	chunks map[int64][]byte
}

// saveFiles copies the peer's directory, if it has one.
func (p *peerMachine) saveFiles() (dirSnapshot, error) {
	dir := p.sim.dir(p.name)
	// With the deterministic runtime, no other goroutine runs meanwhile, so there is no need to
	// wait.
	if _, err := os.Lstat(dir); err == nil && !seeded.Built {
		p.sim.saving <- struct{}{} // only one goroutine may call Wait
		defer func() { <-p.sim.saving }()
		synctest.Wait() // the others must not write meanwhile
	}
	return takeSnapshot(dir)
}

// restoreFiles replaces the peer's files by the result of saveFiles.
func (p *peerMachine) restoreFiles(files dirSnapshot, inUse func(path string) bool) (err error) {
	if state := p.disk.Load(); state != nil {
		_ = p.sim.disks.Set(p.name, "ok") // lift the disk fault; if that fails, so does restore
		defer func() { err = errors.Join(err, p.sim.disks.Set(p.name, *state)) }()
	}
	return files.restore(p.sim.dir(p.name), inUse)
}

func takeSnapshot(dir string) (s dirSnapshot, err error) {
	err = filepath.Walk(dir, func(path string, info fs.FileInfo, err error) error {
		f := savedFile{FileInfo: info, path: path}
		switch {
		case err != nil:
		case info.Mode().IsRegular():
			f.chunks, err = readChunks(path, info.Size())
			if runtime.GOOS == "windows" { // a locked file cannot be read there, so chunks stays nil
				err = nil
			}
		case info.Mode()&fs.ModeSymlink != 0:
			f.target, err = os.Readlink(path)
		}
		switch {
		case err == nil:
			s = append(s, f)
		case !errors.Is(err, fs.ErrNotExist):
			return err
		}
		return nil
	})
	return s, err
}

func (s dirSnapshot) hasData() bool {
	return slices.ContainsFunc(s, func(f savedFile) bool { return len(f.chunks) > 0 })
}

// restore undoes the changes in dir since the snapshot. A file that the killed peer may still use
// (inUse) is deleted and written anew, so that its goroutines keep only the deleted file. Other
// files keep their inodes, because a logger in a package variable may have one open.
func (s dirSnapshot) restore(dir string, inUse func(path string) bool) error {
	modes := map[string]fs.FileMode{}
	for _, f := range s {
		modes[f.path] = f.Mode()
	}
	mustRemove := func(path string, info fs.FileInfo) bool {
		mode, saved := modes[path]
		if !saved || mode != info.Mode() {
			return true
		}
		return mode.Type() == fs.ModeSymlink || mode.IsRegular() && inUse(path)
	}
	_ = filepath.Walk(dir, func(path string, info fs.FileInfo, err error) error {
		if err == nil && mustRemove(path, info) {
			_ = os.RemoveAll(path) // ignore the error, because Windows cannot remove an open file
		}
		return nil
	})
	for _, f := range s {
		if err := f.write(); err != nil {
			return err
		}
	}
	return nil
}

// isUnchanged reports whether the file on disk still equals f. It compares the contents, because
// writes to a memory mapping need not change the modification time.
func (f savedFile) isUnchanged() bool {
	if info, err := os.Lstat(f.path); err != nil || info.Size() != f.Size() {
		return false
	}
	chunks, err := readChunks(f.path, f.Size())
	return err == nil && maps.EqualFunc(chunks, f.chunks, bytes.Equal)
}

func (f savedFile) write() error {
	switch {
	case f.IsDir():
		return os.MkdirAll(f.path, f.Mode())
	case f.target != "":
		return os.Symlink(f.target, f.path)
	case f.chunks == nil || f.isUnchanged():
		return nil
	}
	out, err := os.OpenFile(f.path, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, f.Mode())
	if err != nil {
		return err
	}
	for at, chunk := range f.chunks {
		_, errWrite := out.WriteAt(chunk, at)
		err = cmp.Or(err, errWrite)
	}
	return cmp.Or(err, out.Truncate(f.Size()), out.Close(), os.Chtimes(f.path, time.Time{}, f.ModTime()))
}

// readChunks reads a file in pieces, and returns them by offset. It skips holes and pieces of
// zeros, because some databases map sparse files of gigabytes.
func readChunks(path string, size int64) (map[int64][]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }()
	chunks, buf := map[int64][]byte{}, make([]byte, min(size, 64<<10))
	for at := int64(0); at < size; at = nextData(f, at+int64(len(buf)), size) {
		n, err := f.ReadAt(buf, at)
		if err != nil && !errors.Is(err, io.EOF) {
			return nil, err
		}
		if zeros := bytes.Count(buf[:n], []byte{0}); zeros < n {
			chunks[at] = bytes.Clone(buf[:n])
		}
	}
	return chunks, nil
}

// nextData skips a hole of a sparse file that begins at an offset, and returns the offset after it.
// It uses SEEK_DATA, and skips nothing on systems without that.
func nextData(f *os.File, at, size int64) int64 {
	seekData, known := map[string]int{"linux": 3, "darwin": 4}[runtime.GOOS]
	if !known || at >= size {
		return at
	}
	next, err := f.Seek(at, seekData)
	if errors.Is(err, syscall.ENXIO) {
		return size
	}
	return max(at, next)
}
