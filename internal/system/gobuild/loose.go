package gobuild

import (
	"debug/gosym"
	"errors"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// looseSource returns the source of a binary that was built from a list of files, as by
// "go run main.go". A binary does not record that list, but its line table names each file with code.
func (b *Binary) looseSource() (Source, error) {
	const advice = `; build it as a package, as "go run ." does`
	dir, names := b.filesWithCode()
	if dir == "" {
		return Source{}, errors.New("found no directory with the files that this program was built from" + advice)
	}
	root := first(above(dir), hasModule)
	if root == "" {
		return Source{}, errors.New("the files of this program are in no module" + advice)
	}
	inRoot, _ := filepath.Rel(root, dir) // both are absolute
	var files []string
	for _, name := range slices.Concat(names, filesWithoutCode(dir, names)) {
		files = append(files, filepath.Join(inRoot, name))
	}
	slices.Sort(files)
	return Source{Dir: root, Package: files[0], moreFiles: files[1:], binary: b}, nil
}

// filesWithCode returns the directory of the main package, or "", and its files in the line table.
func (b *Binary) filesWithCode() (dir string, names []string) {
	table := b.lines()
	if table == nil {
		return "", nil
	}
	file, line := mainPosition(table)
	for name := range table.Files {
		if path.Dir(name) == path.Dir(file) && isGo(name) && path.Base(name)[0] != '_' { // cgo adds such files
			names = append(names, path.Base(name))
		}
	}
	if filepath.IsAbs(file) && exists(file) {
		return filepath.Dir(file), names
	}
	// After -trimpath, only the names are left, and many directories have a main.go.
	fits := func(dir string) bool {
		text, _ := os.ReadFile(filepath.Join(dir, path.Base(file)))
		lines := strings.Split(string(text), "\n")
		return line > 0 && line <= len(lines) && funcMain.MatchString(lines[line-1])
	}
	return first(above(filepath.Dir(b.file), "."), fits), names
}

// mainPosition returns where the function main begins.
func mainPosition(table *gosym.Table) (file string, line int) {
	file, line, _ = table.PCToLine(table.LookupFunc("main.main").Entry)
	return file, line
}

// filesWithoutCode returns the other files of a package if they only declare types, constants or imports.
// Those leave no trace in a binary. If one of them has code, the user has left it out, so the program
// is not the whole package.
func filesWithoutCode(dir string, withCode []string) (names []string) {
	for _, file := range goFiles(dir) {
		switch f, name := readGo(file), filepath.Base(file); {
		case f.ignored, f.constrained, !f.inMain, slices.Contains(withCode, name):
		case f.hasCode:
			return nil
		default:
			names = append(names, name)
		}
	}
	return names
}
