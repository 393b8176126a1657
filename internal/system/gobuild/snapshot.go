package gobuild

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// Snapshot records the state of source files and their directories, so that an edit can be noticed.
// It maps each path to a text that changes with the file, such as its time and size.
type Snapshot map[string]string

// Add records the editable files of a source. The source need not compile.
func (shot Snapshot) Add(ctx context.Context, s Source) {
	// Ignore an error here, because the build reports it. Its fix is an edit of go.mod or go.sum,
	// which are recorded in any case.
	l, _ := s.list(ctx, Target{})
	paths := l.paths()
	if root := enclosingModule(s.Dir); root != "" {
		paths = append(paths, filepath.Join(root, "go.mod"), filepath.Join(root, "go.sum"))
	}
	for _, path := range paths {
		shot[path] = stateOf(path)
	}
}

// Changed reports whether a source was edited since it was added.
func (shot Snapshot) Changed() bool {
	for path, old := range shot {
		if stateOf(path) != old {
			return true
		}
	}
	return false
}

// stateOf returns the text for a path in a Snapshot. For a directory, that is only the list of its
// Go files, because runs may write their output there.
func stateOf(path string) string {
	info, err := os.Stat(path)
	switch {
	case err != nil:
		return ""
	case info.IsDir():
		isTest := func(file string) bool { return strings.HasSuffix(file, "_test.go") }
		return fmt.Sprint(slices.DeleteFunc(goFiles(path), isTest))
	}
	return fmt.Sprint(info.ModTime().UnixNano(), info.Size())
}
