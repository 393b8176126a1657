package cmdline

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"peerlab.example/peerlab/internal/lib/atomicfile"
)

// ReplaceFile replaces the content of a file completely or not at all. It follows symbolic links
// and keeps permissions; new files have mode 0600. It writes directly to pipes, devices, links to
// missing files, and the file that is also the standard output.
func ReplaceFile(path string, content []byte) error {
	const newMode = 0o600
	if _, err := os.Lstat(path); errors.Is(err, fs.ErrNotExist) {
		return atomicfile.Write(path, newMode, false, content)
	}
	old, err := os.Stat(path)
	if err == nil && isStdout(old) {
		_, err := os.Stdout.Write(content)
		return err
	}
	real, linkErr := filepath.EvalSymlinks(path)
	if err != nil || linkErr != nil || !old.Mode().IsRegular() {
		return os.WriteFile(path, content, newMode)
	}
	return atomicfile.Write(real, old.Mode().Perm(), true, content)
}

func isStdout(file fs.FileInfo) bool {
	out, err := os.Stdout.Stat()
	return err == nil && os.SameFile(out, file)
}

// WriteTo replaces a file with the output of write. It does nothing if path is empty. Errors name
// the flag.
func WriteTo(flag, path string, write func(io.Writer) error) error {
	if path == "" {
		return nil
	}
	var b bytes.Buffer
	err := write(&b)
	if err == nil {
		err = ReplaceFile(path, b.Bytes())
	}
	if err != nil {
		return fmt.Errorf("%s %s: %w", flag, path, atomicfile.Reason(err))
	}
	return nil
}

// CheckFile returns an error if a file cannot be written. The path may be empty.
func CheckFile(flag, path string) error {
	info, err := os.Stat(path)
	switch {
	case path == "":
		return nil
	case err == nil && info.IsDir():
		return fmt.Errorf("%s %s: this is a directory", flag, path)
	case err == nil && (!info.Mode().IsRegular() || isStdout(info)):
		return nil // opening a pipe now would disturb its reader
	}
	if err := atomicfile.Try(filepath.Dir(path)); err != nil {
		return fmt.Errorf("%s %s: directory %s: %w", flag, path, filepath.Dir(path), atomicfile.Reason(err))
	}
	return nil
}

// CheckDir creates a directory if necessary, and returns an error if files cannot be written to it.
// The path may be empty.
func CheckDir(flag, path string) error {
	if path == "" {
		return nil
	}
	err := os.MkdirAll(path, 0o750)
	if err == nil {
		err = atomicfile.Try(path)
	}
	if err != nil {
		return fmt.Errorf("%s %s: %w", flag, path, atomicfile.Reason(err))
	}
	return nil
}
