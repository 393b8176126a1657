package suite

import (
	"cmp"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/testcoord/words"
)

// Visible is a path or a program from the header line "visible". A program in a simulation sees
// only a part of the host's files, and this line adds to that part.
type Visible struct {
	// Name is an absolute path, or the name of a program in PATH.
	Name string
	// Near is set if the suite has written the path relative to itself.
	Near bool

	at Error // where the suite names it, for the error if it is missing
}

// IsProgram reports whether Name is a program in PATH.
func (v Visible) IsProgram() bool { return !strings.ContainsAny(v.Name, `/\`) }

func init() {
	const example = "visible ./lib /opt/kafka jq"
	kinds["visible"] = &lineKind{
		header: true, args: 1, example: example, parse: (*parser).visible,
		matchesForm: func(_ *parser, l words.Line) bool { return strings.Contains(l.After(1).First(), "/") },
		table:       "header", rows: []docRow{
			{example, "lets [unmodified programs](simulation.md#unmodified-programs) in a simulation read these paths, " +
				"and start these programs in `PATH`"},
		},
	}
}

// simulatedPaths cannot be made visible, because each simulated machine has its own.
var simulatedPaths = []string{"/dev", "/proc", "/sys"}

func (p *parser) visible(l words.Line) (any, error) {
	if p.atPrompt() { // in a file that the prompt includes
		return nil, words.ErrorAt(l.Col(0), "", "files are made visible before the run; put this line in a suite, and start with that file")
	}
	for _, w := range l.Words[1:] {
		v, clean := Visible{Name: w.Text, at: p.errorAt(l, w.Col)}, path.Clean(w.Text)
		isSimulated := func(dir string) bool { return strings.HasPrefix(clean+"/", dir+"/") }
		switch {
		case clean == "/" || slices.ContainsFunc(simulatedPaths, isSimulated):
			return nil, words.ErrorAt(w.Col, "", "%s cannot be visible, because each machine has its own; name another path", clean)
		case path.IsAbs(clean):
			v.Name = clean
		case strings.HasPrefix(w.Text, "~/"):
			home, _ := os.UserHomeDir() // without one, FindVisible reports the path
			v.Name = filepath.Join(cmp.Or(home, "~"), w.Text[1:])
		case strings.Contains(w.Text, "/") || clean == "." || clean == "..":
			v.Name, _ = filepath.Abs(filepath.Join(p.currentDir(), w.Text)) // without a working directory, nothing is found
			v.Near = true
		}
		p.suite.Visible = append(p.suite.Visible, v)
	}
	return nil, nil
}

// FindVisible calls find for each of Suite.Visible. Its error is of type Errors.
func (s *Suite) FindVisible(find func(Visible) error) error {
	var errs Errors
	for _, v := range s.Visible {
		if err := find(v); err != nil {
			v.at.Msg = err.Error()
			errs = append(errs, &v.at)
		}
	}
	if len(errs) > 0 {
		return errs
	}
	return nil
}

// Modules returns the files and directories near a script that it may import. It looks no higher
// than the suite's directory.
func (s *Suite) Modules(script string) (files []string) {
	home, _ := filepath.Abs(s.ProgramDir()) // without a working directory, the suite could not be read
	name, err := filepath.Rel(home, script)
	if err != nil || !filepath.IsLocal(name) {
		name = filepath.Base(script)
	}
	for _, entries := range modulesOf(Entry{Name: filepath.ToSlash(name), From: script}) {
		files = append(files, entries[0].From)
	}
	return files
}
