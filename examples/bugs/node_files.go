package main

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"time"
)

// save writes a value so that it survives a power cut. While the disk is broken, the program stands
// still.
func (n *node[M]) save(name string, value any) {
	for replace(filepath.Join(n.dir, name), value) != nil {
		if !n.sleep(100 * time.Millisecond) {
			return
		}
	}
}

// load reads a value, and reports whether it was ever saved. It panics if the file is damaged,
// because a program that continued would break its promises.
func (n *node[M]) load(name string, value any) bool {
	b, err := os.ReadFile(filepath.Join(n.dir, name))
	if errors.Is(err, fs.ErrNotExist) {
		return false
	}
	if err = errors.Join(err, json.Unmarshal(b, value)); err != nil {
		panic(err)
	}
	return true
}

// replace writes a value as JSON. After a crash, the file has the old value or the new one.
func replace(path string, value any) error {
	file, err := os.Create(path + ".new")
	if err != nil {
		return err
	}
	if err := errors.Join(json.NewEncoder(file).Encode(value), file.Sync(), file.Close()); err != nil {
		return err
	}
	if err := os.Rename(file.Name(), path); err != nil {
		return err
	}
	dir, err := os.Open(filepath.Dir(path))
	if err != nil {
		return err
	}
	_ = dir.Sync() // Windows cannot do this
	return dir.Close()
}
