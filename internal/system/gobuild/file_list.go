package gobuild

import (
	"debug/gosym"
	"errors"
	"go/build"
	"go/parser"
	"go/token"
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
		return Source{}, errors.New("cannot find the source directory of this program" + advice)
	}
	root := enclosingModule(dir)
	if root == "" {
		return Source{}, errors.New("the files of this program are not in a Go module" + advice)
	}
	if file := uncertainFile(dir, names); file != "" {
		return Source{}, errors.New("cannot tell whether this program was built with " + file + advice)
	}
	inRoot, _ := filepath.Rel(root, dir) // both are absolute
	var files []string
	for _, name := range names {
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
	return firstMatch(withParents(filepath.Dir(b.file), "."), fits), names
}

// mainPosition returns where the function main begins.
func mainPosition(table *gosym.Table) (file string, line int) {
	file, line, _ = table.PCToLine(table.LookupFunc("main.main").Entry)
	return file, line
}

// uncertainFile returns a file that may be part of the program although the line table lacks it, or "".
// A blank import, for example, changes a program and leaves no trace of its file.
func uncertainFile(dir string, withCode []string) string {
	return firstMatch(goFiles(dir), func(file string) bool {
		f := readGo(file) // with a function main of its own, it is another program
		return f.inMain && !f.main && !f.ignored && !slices.Contains(withCode, filepath.Base(file)) && declares(file)
	})
}

// declares reports whether a file is for this system, and has more than comments.
func declares(file string) bool {
	matches, _ := build.Default.MatchFile(filepath.Split(file))
	parsed, err := parser.ParseFile(token.NewFileSet(), file, nil, parser.SkipObjectResolution)
	return matches && err == nil && len(parsed.Decls) > 0
}
