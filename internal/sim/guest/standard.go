package guest

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/sim/goabi"
)

var errUnknownGo = errors.New("the simulation does not know the standard library of this version of Go")

// unknownGo returns errUnknownGo for the Go in the folder root, with all known reasons, and advice.
func unknownGo(root string, reasons ...string) error {
	lines := slices.Concat([]string{""}, reasons, changedFiles(root))
	return fmt.Errorf("%w%s\n%s", errUnknownGo, strings.Join(lines, "\n  "), goabi.Advice())
}

// standardFiles returns our files for the standard library of the Go in the folder root: those of the
// folder overlay, and the edited ones. The keys are paths such as "net/net_fake.go".
func standardFiles(root string) (map[string][]byte, error) {
	files := map[string][]byte{}
	err := fs.WalkDir(overlays, "overlay", func(path string, d fs.DirEntry, err error) error {
		if file := strings.TrimPrefix(path, "overlay/"); err == nil && !d.IsDir() && strings.Contains(file, "/") {
			files[file], err = overlays.ReadFile(path)
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	var failed []string
	for _, e := range edits {
		if err := e.apply(root, files); err != nil {
			failed = append(failed, fmt.Sprintf("the edit of %s does not apply: %v", e.file, err))
		}
	}
	if len(failed) > 0 {
		return nil, unknownGo(root, slices.Compact(failed)...)
	}
	return files, nil
}

// apply changes a file in files. It first reads the file from the Go in the folder root, if necessary.
func (e edit) apply(root string, files map[string][]byte) error {
	text, ok := files[e.file]
	if !ok {
		var err error
		if text, err = os.ReadFile(filepath.Join(root, "src", e.file)); err != nil {
			return err
		}
	}
	if n := bytes.Count(text, []byte(e.from)); n != 1 {
		return fmt.Errorf("%q occurs %d times, not once", e.from, n)
	}
	files[e.file] = bytes.Replace(text, []byte(e.from), []byte(e.to), 1)
	return nil
}

// changedFiles returns a line for each file in goabi.Replaced that differs in the Go in the folder root.
func changedFiles(root string) (lines []string) {
	for _, file := range slices.Sorted(maps.Keys(goabi.Replaced)) {
		text, err := os.ReadFile(filepath.Join(root, "src", file))
		if err != nil {
			lines = append(lines, file+", which the simulation replaces, is missing")
		} else if sum := fmt.Sprintf("%.6x", sha256.Sum256(text)); sum != goabi.Replaced[file] {
			lines = append(lines, file+", which the simulation replaces, has changed: its checksum is "+sum)
		}
	}
	return lines
}
