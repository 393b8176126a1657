package proctree

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
)

// Locate returns the whole path of a program, which works in any folder.
func Locate(path string) (string, error) {
	if info, err := os.Stat(path); err == nil && info.IsDir() && strings.ContainsRune(path, filepath.Separator) {
		return "", fmt.Errorf("%s is a folder without Go files; name a program, or a folder with a Go main package", path)
	}
	file, err := exec.LookPath(path)
	if err != nil {
		return "", Explain(path, err)
	}
	return filepath.Abs(file)
}

// Explain says what to do if a program does not start.
func Explain(file string, err error) error {
	switch {
	case errors.Is(err, fs.ErrNotExist), errors.Is(err, exec.ErrNotFound):
		if _, missing := os.Stat(file); missing == nil {
			return fmt.Errorf("%s: the program in its first line, after #!, does not exist", file)
		}
		return fmt.Errorf("there is no program %s", file)
	case errors.Is(err, fs.ErrPermission):
		return fmt.Errorf("%s is not executable; run: chmod +x %[1]s", file)
	case errors.Is(err, syscall.ENOEXEC):
		return fmt.Errorf("%s is no program for this machine; a script needs a first line such as #!/usr/bin/env python3", file)
	}
	return err
}
