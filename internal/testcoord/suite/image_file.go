package suite

import (
	"path/filepath"
	"strings"
)

// ImageFile returns the absolute path of the archive or layout that an "image" line names. It
// returns "" for a name in a registry, which never looks like a path.
func (s *Suite) ImageFile(name string) string {
	if filepath.IsAbs(name) {
		return name
	}
	if !strings.HasPrefix(name, ".") {
		return ""
	}
	file, _ := filepath.Abs(filepath.Join(s.ProgramDir(), name)) // without a working directory, nothing is found
	return file
}

// ImageFiles returns the absolute paths of all archives and layouts of the suite.
func (s *Suite) ImageFiles() (files []string) {
	for _, spec := range s.Program.All() {
		if file := s.ImageFile(spec.Image); file != "" {
			files = append(files, file)
		}
	}
	return files
}

// imageName returns the name in an "image" line. A path in an included file becomes relative to
// the suite, and not absolute, because it appears in results.
func (p *parser) imageName(text string) string {
	if !strings.HasPrefix(text, ".") {
		return text
	}
	file, _ := filepath.Abs(filepath.Join(p.currentDir(), text))
	name, err := filepath.Rel(p.suite.ImageFile("."), file)
	switch {
	case err != nil: // it is on another drive
		return file
	case filepath.IsLocal(name):
		return "./" + filepath.ToSlash(name)
	}
	return filepath.ToSlash(name)
}
