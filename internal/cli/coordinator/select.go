package coordinator

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/cli/cmdline"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// suiteFiles returns paths, with each directory replaced by the suites in it. It ignores
// subdirectories.
func suiteFiles(paths []string) ([]string, error) {
	var out []string
	for _, path := range paths {
		if path == "-" {
			path = "/dev/stdin"
		}
		info, err := os.Stat(path)
		if err != nil {
			return nil, cmdline.UsageError(fmt.Errorf("suite %s: %w", path, errors.Unwrap(err)))
		}
		if !info.IsDir() {
			out = append(out, path)
			continue
		}
		entries, _ := os.ReadDir(path) // there are none after an error
		before := len(out)
		for _, e := range entries {
			if slices.Contains(suite.Extensions, strings.ToLower(filepath.Ext(e.Name()))) {
				out = append(out, filepath.Join(path, e.Name()))
			}
		}
		if len(out) == before {
			return nil, cmdline.UsageError(fmt.Errorf("%s: this directory has no .lab or .cmd files", path))
		}
	}
	return out, nil
}

// selectSuites returns the suites that --filter and --tag select.
func (p *runPlan) selectSuites(suites []*suite.Suite) ([]*suite.Suite, error) {
	name, err := regexp.Compile(p.filter)
	if err != nil {
		return nil, cmdline.UsageError(fmt.Errorf("--filter: %w", err))
	}
	var out []*suite.Suite
	var all []string
	for _, one := range suites {
		all = append(all, strings.TrimSuffix(fmt.Sprintf("%s (%s)", one.Name, strings.Join(one.Tags, " ")), " ()"))
		if (name.MatchString(one.Name) || name.MatchString(one.File)) && p.matchesTags(one) {
			out = append(out, one)
		}
	}
	if len(out) == 0 {
		return nil, cmdline.UsageError(fmt.Errorf("no suite matches --filter and --tag; suites: %s", strings.Join(all, ", ")))
	}
	return out, nil
}

func (p *runPlan) matchesTags(one *suite.Suite) bool {
	for _, tag := range p.tags {
		name, not := strings.CutPrefix(tag, "!")
		if slices.Contains(one.Tags, name) == not {
			return false
		}
	}
	return true
}

// fileStamp returns a string that changes whenever one of the files does. For a directory, it
// covers the suites in it, including new ones. It omits missing files.
func fileStamp(paths ...string) string {
	files, err := suiteFiles(paths)
	if err != nil {
		files = paths // a missing file may be created again
	}
	var out strings.Builder
	for _, file := range files {
		if info, err := os.Stat(file); err == nil {
			fmt.Fprintln(&out, file, info.ModTime().UnixNano(), info.Size())
		}
	}
	return out.String()
}
