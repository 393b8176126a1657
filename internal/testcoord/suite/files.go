package suite

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/testcoord/program"
	"peerlab.example/peerlab/internal/testcoord/words"
)

// File is a program that a line names, or a file next to the suite.
type File struct {
	// Name is the path in Suite.Program, where it may have placeholders. Paths has what they stand for.
	Name  string
	Paths []string
	// Folder contains all of Paths. It is "" for a program in PATH.
	Folder  string
	Program bool
	// Near is set for a program whose path is relative to the suite. Name may still be absolute.
	Near bool

	at   Error  // the place of a program, without a message
	help string // follows the message if the program is missing
}

// Files returns the files that the suite names, for the peers and for commands.
func (s *Suite) Files() []File {
	files := slices.Clone(s.files)
	for i, f := range files {
		if f.Program {
			files[i].Paths = s.pathsOf(f)
		}
		if fixed := words.BeforeVariables(f.Name); strings.ContainsRune(fixed, filepath.Separator) {
			files[i].Folder = filepath.Dir(fixed)
		}
	}
	return files
}

// Programs returns the paths of those files that are programs.
func (s *Suite) Programs() (paths []string) {
	for _, f := range s.Files() {
		if f.Program {
			paths = append(paths, f.Paths...)
		}
	}
	return paths
}

// pathsOf returns the different paths that a file has at the peers. It leaves out those that depend on
// the run.
func (s *Suite) pathsOf(f File) (paths []string) {
	for i, name := range s.Peers {
		path, err := words.Expand(f.Name, words.AtPeer(name, i+1, func(string) (string, error) { return "", errors.ErrUnsupported }))
		if err == nil {
			paths = append(paths, path)
		}
	}
	return slices.Compact(paths)
}

// FindPrograms calls find for each program that the suite names. Its error is of type Errors.
func (s *Suite) FindPrograms(find func(path string) error) error {
	var errs Errors
	for _, f := range slices.DeleteFunc(s.Files(), func(f File) bool { return !f.Program }) {
		for _, path := range f.Paths {
			if err := find(path); err != nil {
				f.at.Msg = err.Error() + f.help
				errs = append(errs, &f.at)
				break
			}
		}
	}
	if len(errs) == 0 {
		return nil
	}
	return errs
}

// programLine reads a program and its arguments. A path is relative to the file, and a name without a
// folder may also be in PATH.
func (p *parser) programLine(l words.Line) (program.Line, error) {
	file := filepath.FromSlash(l.First())
	if file == "" {
		return nil, words.Wrong(l.Col(0), "", "the name of the program is empty")
	}
	local := filepath.Join(filepath.Dir(p.file), file)
	near := !filepath.IsAbs(file) && (strings.ContainsRune(file, filepath.Separator) || isFile(local) || IsSource(local))
	if near {
		if file = local; !strings.ContainsRune(local, filepath.Separator) {
			file = "." + string(filepath.Separator) + local // not a program in PATH
		}
	}
	named := File{Name: file, Program: true, Near: near, at: p.at(l, l.Col(0))}
	if method := strings.ToUpper(l.First()); (program.Line{method}).IsRequest() {
		named.help = "; for an HTTP request, write " + method
	}
	p.suite.files = append(p.suite.files, named)
	line := program.Line{file}
	for i := 1; i < len(l.Words); i++ {
		line = append(line, p.nextToSuite(l, i))
	}
	return line, nil
}

// IsSource reports whether a path is a Go file, or a folder with such files. Runners build it.
func IsSource(path string) bool {
	isGo := func(name string) bool { return filepath.Ext(name) == ".go" }
	if entries, err := os.ReadDir(path); err == nil {
		return slices.ContainsFunc(entries, func(e os.DirEntry) bool { return isGo(e.Name()) })
	}
	return isGo(path) && isFile(path)
}

// nextToSuite returns word i. If the word, or its value after "=", names a file next to the suite, it
// returns it with the whole path, because programs run in folders of their own. Such a name must have a
// dot or a slash, so that a file called "ping" does not change "redis-cli ping".
func (p *parser) nextToSuite(l words.Line, i int) string {
	text := l.Words[i].Text
	flag, name := "", text
	if before, value, ok := strings.Cut(text, "="); ok && strings.HasPrefix(text, "-") {
		flag, name = before+"=", value
	}
	path, err := filepath.Abs(filepath.Join(filepath.Dir(p.file), filepath.FromSlash(name)))
	if err != nil || filepath.IsAbs(name) || !strings.ContainsAny(name, "./") {
		return text
	}
	found := []string{path}
	if l.Part(i, i+1).UsesPeer() && strings.HasPrefix(name, "./") { // each peer has its own file, such as ./$SELF.conf
		pattern, _ := words.Expand(path, func(string) (string, error) { return "*", nil })
		found, _ = filepath.Glob(pattern) // none after an error
	}
	found = slices.DeleteFunc(found, func(path string) bool { return !isFile(path) })
	if filepath.Base(name) == words.Variable(words.Self) || len(found) == 0 {
		return text
	}
	p.suite.files = append(p.suite.files, File{Name: path, Paths: found})
	p.needAtEnd(l, CanFiles)
	return flag + path
}

func isFile(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular()
}
