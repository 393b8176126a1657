package house

import (
	"bytes"
	"encoding/json"
	"errors"
	"go/ast"
	"go/parser"
	"go/token"
	"io"
	"io/fs"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
)

// modulePath is the import path of this module.
const modulePath = "peerlab.example/peerlab"

// goPackage has the fields of `go list -json` that these tests use.
type goPackage struct {
	ImportPath   string
	Name         string
	Dir          string
	GoFiles      []string
	CgoFiles     []string
	IgnoredFiles []string `json:"IgnoredGoFiles"` // files for other systems
	TestGoFiles  []string
	XTestGoFiles []string
}

// goFile is one parsed Go file.
type goFile struct {
	name string // relative to the module
	fset *token.FileSet
	ast  *ast.File
}

// short returns the package's path relative to the module. It is "" for the root package.
func (p goPackage) short() string {
	return strings.TrimPrefix(strings.TrimPrefix(p.ImportPath, modulePath), "/")
}

// code parses all files except tests. It includes files for other systems.
func (p goPackage) code(t *testing.T) []goFile {
	t.Helper()
	names := slices.Concat(p.GoFiles, p.CgoFiles, p.IgnoredFiles)
	names = slices.DeleteFunc(names, func(name string) bool { return strings.HasSuffix(name, "_test.go") })
	return p.parse(t, names)
}

// tests parses the test files.
func (p goPackage) tests(t *testing.T) []goFile {
	t.Helper()
	return p.parse(t, slices.Concat(p.TestGoFiles, p.XTestGoFiles))
}

func (p goPackage) parse(t *testing.T, names []string) []goFile {
	t.Helper()
	fset := token.NewFileSet()
	var files []goFile
	for _, name := range names {
		file, err := parser.ParseFile(fset, filepath.Join(p.Dir, name), nil, parser.ParseComments|parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, goFile{name: path.Join(p.short(), name), fset: fset, ast: file})
	}
	return files
}

// line returns the position of a node as file:line.
func (f goFile) line(n ast.Node) string {
	return f.name + ":" + strconv.Itoa(f.fset.Position(n.Pos()).Line)
}

// imports returns the import paths in the file.
func (f goFile) imports() []string {
	var paths []string
	for _, spec := range f.ast.Imports {
		p, _ := strconv.Unquote(spec.Path.Value) // the parser has checked it
		paths = append(paths, p)
	}
	return paths
}

// localName returns the name of an imported package in the file, or "" if the file does not import
// it. base is the package's own name.
func (f goFile) localName(importPath, base string) string {
	for _, spec := range f.ast.Imports {
		if p, _ := strconv.Unquote(spec.Path.Value); p == importPath {
			if spec.Name != nil {
				return spec.Name.Name
			}
			return base
		}
	}
	return ""
}

// refersTo reports whether n is the expression pkg.name. pkg is a result of localName. If it is "",
// refersTo returns false.
func refersTo(n ast.Node, pkg, name string) bool {
	sel, ok := n.(*ast.SelectorExpr)
	if !ok || sel.Sel.Name != name {
		return false
	}
	x, ok := sel.X.(*ast.Ident)
	return ok && pkg != "" && x.Name == pkg
}

// listPackages runs `go list` only once for all tests.
var listPackages = sync.OnceValues(func() ([]goPackage, error) {
	cmd := exec.Command("go", "list", "-json", modulePath+"/...")
	out, err := cmd.Output()
	if err != nil {
		var failed *exec.ExitError
		if errors.As(err, &failed) {
			return nil, errors.New("go list: " + string(failed.Stderr))
		}
		return nil, err
	}
	var packages []goPackage
	for dec := json.NewDecoder(strings.NewReader(string(out))); ; {
		var p goPackage
		if err := dec.Decode(&p); errors.Is(err, io.EOF) {
			return packages, nil
		} else if err != nil {
			return nil, err
		}
		packages = append(packages, p)
	}
})

// packages returns all packages of the module. It also reads their directories, so that go test notices
// new files and packages, and does not return a cached result.
func packages(t *testing.T) []goPackage {
	t.Helper()
	err := filepath.WalkDir(moduleRoot(t), func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.IsDir() && strings.HasPrefix(entry.Name(), ".") {
			return filepath.SkipDir
		}
		return err
	})
	if err != nil && !errors.Is(err, fs.ErrNotExist) { // other tests may create and delete files
		t.Fatal(err)
	}
	all, err := listPackages()
	if err != nil {
		t.Fatal(err)
	}
	return all
}

// moduleRoot returns the directory of the main module.
func moduleRoot(t *testing.T) string {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), "go", "env", "GOMOD").Output()
	if err != nil {
		t.Fatalf("go env GOMOD: %v", err)
	}
	return filepath.Dir(string(bytes.TrimSpace(out)))
}
