package suite

import (
	"path/filepath"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/testcoord/program"
	"peerlab.example/peerlab/internal/testcoord/words"
)

// The line "paths from DIR" makes a suite resolve its relative paths against DIR. peerlab writes it
// into the copies of a suite that it saves in another directory.

func init() {
	const example = `paths from "../suites"`
	kinds["paths"] = &lineKind{header: true, args: 2, example: example, parse: (*parser).paths, table: "header", rows: []docRow{
		{example, "as the first line, sets the base directory for this file's relative paths"},
	}}
	kinds["paths"].matchesForm = func(_ *parser, l words.Line) bool { return l.Is(1, "from") }
}

func (p *parser) paths(l words.Line) (any, error) {
	switch {
	case !l.Is(1, "from"):
		return nil, words.ErrorAt(l.Col(1), "from", `expected "from" and a directory after "paths"`)
	// p.texts has the distinct lines so far, including this one. Earlier lines would already have
	// resolved their paths against the old directory.
	case len(p.texts) > 1:
		return nil, words.ErrorAt(l.Col(0), "", `"paths" must be the first line of the main file`)
	}
	p.suite.PathsLine = l.No
	if p.Dir == "" {
		p.suite.Dir = p.relativeToFile(l.Words[2].Text)
	}
	return nil, l.MustEndAt(3)
}

// PathsFrom returns the "paths from" line that a copy of the suite in dir needs in order to find
// the suite's files. It returns "" if the copy needs none.
func (s *Suite) PathsFrom(dir string) string {
	hasImageFiles := s.Program.Any(func(s *program.Spec) bool { return hasRelativeImage(s) || len(s.Mounts) > 0 })
	if len(s.Sources) == 1 && !hasImageFiles && len(s.Files())+len(s.Copies)+len(s.Project) == 0 {
		return ""
	}
	suiteDir, _ := filepath.Abs(s.Dir) // without a working directory, the suite could not be read
	dir, _ = filepath.Abs(dir)
	if withoutLinks(dir) == withoutLinks(suiteDir) {
		return ""
	}
	// After a symbolic link, ".." may lead to another directory.
	if rel, err := filepath.Rel(dir, suiteDir); err == nil && filepath.Join(withoutLinks(dir), rel) == withoutLinks(suiteDir) {
		suiteDir = rel
	}
	return "paths from " + command.Quote(filepath.ToSlash(suiteDir))
}

// withoutLinks resolves the symbolic links of a path, if it exists.
func withoutLinks(path string) string {
	if resolved, err := filepath.EvalSymlinks(path); err == nil {
		return resolved
	}
	return path
}
