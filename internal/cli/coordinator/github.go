package coordinator

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// annotations collects GitHub Actions annotations, which show failures at their lines of a suite. A
// nil pointer does nothing.
type annotations struct {
	root     string   // the directory of the repository
	lines    []string // workflow commands for errors
	warnings []string // the same for warnings
}

// maxAnnotations is how many errors, and how many warnings, GitHub keeps for a step. It silently
// drops the rest.
const maxAnnotations = 10

// gitHubAnnotations returns an empty collection, or nil outside of GitHub Actions.
func gitHubAnnotations() *annotations {
	if os.Getenv("GITHUB_ACTIONS") != "true" {
		return nil
	}
	return &annotations{root: os.Getenv("GITHUB_WORKSPACE")}
}

// begin makes GitHub ignore workflow commands, because the output of peers may look like them. end
// allows them again, and prints the annotations.
func (a *annotations) begin(w io.Writer) (end func()) {
	if a == nil {
		return func() {}
	}
	token := rand.Text()
	_, _ = fmt.Fprintf(w, "::stop-commands::%s\n", token)
	return func() {
		all := slices.Concat(limitAnnotations(a.lines, "error", "failures"), limitAnnotations(a.warnings, "warning", "warnings"))
		_, _ = fmt.Fprintf(w, "::%s::\n%s", token, strings.Join(all, ""))
		a.lines, a.warnings = nil, nil
	}
}

// limitAnnotations returns the annotations of a level that GitHub keeps. If there are too many, the
// last one counts the rest.
func limitAnnotations(lines []string, level, plural string) []string {
	if len(lines) <= maxAnnotations {
		return lines
	}
	first, rest := lines[:maxAnnotations-1], lines[maxAnnotations-1:]
	return append(first, fmt.Sprintf("::%s::%d more %s are in the log of this step\n", level, len(rest), plural))
}

// addRun annotates the failures of a run.
func (a *annotations) addRun(run *record.Run) {
	for _, s := range run.Failures() {
		a.add(cmp.Or(s.File, run.File), s.Line, s.Text,
			slices.Concat([]string{s.Err}, s.Explained(), record.WarningLines(run.Unsupported()))...)
	}
}

// addInvalidSuite annotates the mistakes of a suite.
func (a *annotations) addInvalidSuite(w invalidSuite) {
	mistakes, ok := errors.AsType[suite.Errors](w.err)
	if !ok {
		a.add(w.file, 0, cannotStart, w.err.Error())
	}
	for _, m := range mistakes {
		a.add(m.File, m.Line, cannotStart, m.Mistake.Error())
	}
}

// add adds an error annotation, unless the same line already has one with this title.
func (a *annotations) add(file string, line int, title string, text ...string) {
	if a == nil {
		return
	}
	head := a.commandPrefix("error", file, line, title)
	if !slices.ContainsFunc(a.lines, func(l string) bool { return strings.HasPrefix(l, head) }) {
		a.lines = append(a.lines, head+annotationText(text))
	}
}

// warn adds a warning.
func (a *annotations) warn(file string, line int, title string, text ...string) {
	if a != nil {
		a.warnings = append(a.warnings, a.commandPrefix("warning", file, line, title)+annotationText(text))
	}
}

// commandPrefix returns an annotation without its text. line is 0 for the whole file.
func (a *annotations) commandPrefix(level, file string, line int, title string) string {
	if abs, err := filepath.Abs(file); err == nil {
		if rel, err := filepath.Rel(a.root, abs); err == nil && filepath.IsLocal(rel) {
			file = rel
		}
	}
	escape := strings.NewReplacer("%", "%25", ":", "%3A", ",", "%2C").Replace
	return fmt.Sprintf("::%s file=%s,line=%d,title=%s::",
		level, escape(phrase.Clean(filepath.ToSlash(file))), max(line, 1), escape(phrase.Clean(phrase.Shorten(title))))
}

func annotationText(lines []string) string {
	text := strings.Join(phrase.Each(phrase.FirstLines(lines, detailsShown), phrase.Clean), "\n")
	return strings.NewReplacer("%", "%25", "\n", "%0A").Replace(text) + "\n"
}
