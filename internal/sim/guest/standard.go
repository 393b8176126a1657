package guest

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/sim/goabi"
	"peerlab.example/peerlab/internal/sim/stdlib"
)

var errUnknownGo = errors.New("the simulation does not support the standard library of this Go version")

// unknownGo returns errUnknownGo for the Go in the directory root, with all known reasons, and advice.
func unknownGo(root string, reasons ...string) error {
	lines := slices.Concat([]string{""}, reasons, changedFiles(root))
	return fmt.Errorf("%w%s\n%s", errUnknownGo, strings.Join(lines, "\n  "), goabi.Advice())
}

// standardFiles returns our files for the standard library of the Go in the directory root: those of the
// directory overlay, and the edited ones. The keys are paths such as "net/net_fake.go".
func standardFiles(root string) (map[string][]byte, error) {
	files, err := stdlib.Overlay{Files: overlays, Edits: edits}.Apply(root)
	if err != nil {
		return nil, unknownGo(root, strings.Split(err.Error(), "\n")...)
	}
	return files, nil
}

// changedFiles checks the files of the standard library that the simulation replaces as a whole. It
// returns a line for each that is missing from the Go in the directory root, or has another checksum
// than in the supported releases.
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
