// Package atomicfile replaces a file completely or not at all, and creates files and directories that
// survive a power cut.
package atomicfile

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
)

// Write creates or replaces the file at path. If anything fails, the old file stays. With sync, the
// new data is on the disk before the old file is replaced, and survives a power cut from then on. A
// symbolic link at path is replaced, not followed.
func Write(path string, mode fs.FileMode, sync bool, data []byte) error {
	f, err := os.CreateTemp(filepath.Dir(path), ".peerlab-*") // with mode 0600
	if err != nil {
		return err
	}
	_, err = f.Write(data)
	if err == nil && mode != 0o600 {
		err = f.Chmod(mode)
	}
	if err == nil && sync {
		err = f.Sync()
	}
	if err = errors.Join(err, f.Close()); err == nil {
		err = os.Rename(f.Name(), path)
	}
	if err != nil {
		return errors.Join(err, os.Remove(f.Name()))
	}
	if sync {
		syncDir(filepath.Dir(path))
	}
	return nil
}

// MkdirAll is like os.MkdirAll, but the new directories survive a power cut.
func MkdirAll(path string, mode fs.FileMode) error {
	parent := filepath.Dir(path)
	if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) && parent != path {
		if err := MkdirAll(parent, mode); err != nil {
			return err
		}
		defer syncDir(parent)
	}
	return os.MkdirAll(path, mode)
}

// syncDir saves the names of the files in a directory. It ignores errors, because Windows and some
// file systems cannot do this.
func syncDir(path string) {
	if f, err := os.Open(path); err == nil {
		_ = f.Sync()
		_ = f.Close()
	}
}

// Try reports whether Write can work in a directory, by creating and removing a .tmp file.
func Try(dir string) error {
	f, err := os.CreateTemp(dir, ".peerlab-*.tmp")
	if err != nil {
		return err
	}
	return errors.Join(f.Close(), os.Remove(f.Name()))
}

// Reason returns the cause of a file error without the path, because the file may be temporary.
func Reason(err error) error {
	var path *fs.PathError
	var link *os.LinkError
	switch {
	case errors.As(err, &path):
		return path.Err
	case errors.As(err, &link):
		return link.Err
	}
	return err
}
