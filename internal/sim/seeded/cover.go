package seeded

import (
	"context"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"runtime/coverage"
	"slices"
	"strings"
	"testing"

	"peerlab.example/peerlab/internal/system/gobuild"
)

// coverFlags returns the flags with which a new build of this program measures the same coverage as
// this one, or nil if this one measures none. A binary does not record -covermode and -coverpkg, so
// they come from its coverage profile.
func coverFlags(ctx context.Context, self *gobuild.Binary) ([]string, error) {
	if mode := testing.CoverMode(); mode != "" { // a test has no profile before it ends
		return []string{"-covermode=" + mode}, nil
	}
	if self.Setting("-cover") != "true" {
		return nil, nil
	}
	profile, err := ownProfile(ctx)
	if err != nil {
		return nil, fmt.Errorf("read the coverage settings of this program: %w", err)
	}
	mode, blocks, _ := strings.Cut(strings.TrimPrefix(profile, "mode: "), "\n")
	packages := []string{self.Program}         // counters are written only if main is covered
	for block := range strings.Lines(blocks) { // such as "example.com/kv/main.go:10.2,12.3 1 0"
		packages = append(packages, path.Dir(block))
	}
	return []string{"-covermode=" + mode, "-coverpkg=" + strings.Join(slices.Compact(packages), ",")}, nil
}

// ownProfile returns the coverage profile of this program, with all counters at 0.
func ownProfile(ctx context.Context) (string, error) {
	dir, err := os.MkdirTemp("", "peerlab-cover-")
	if err != nil {
		return "", err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	if err := coverage.WriteMetaDir(dir); err != nil {
		return "", err
	}
	if _, err := (&gobuild.Go{Dir: dir}).Run(ctx, nil, "tool", "covdata", "textfmt", "-i=.", "-o=profile"); err != nil {
		return "", err
	}
	profile, err := os.ReadFile(filepath.Join(dir, "profile"))
	return string(profile), err
}
