package gobuild

import (
	"bytes"
	"cmp"
	"context"
	"debug/buildinfo"
	"debug/gosym"
	endian "encoding/binary"
	"fmt"
	"iter"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
)

// looseFiles is the import path of a program that was built from a list of files.
const looseFiles = "command-line-arguments"

// Binary is an executable that the go command has built. Its methods read the build information in
// it, and find its source again, so that it can be rebuilt for another target.
type Binary struct {
	Program string // the import path of its main package

	file string
	info *debug.BuildInfo // nil if it is unknown, but never after ReadBinary
}

// ReadBinary returns nil if a file is not a program in Go.
func ReadBinary(file string) *Binary {
	if runtime.GOOS == "wasip1" { // this constant condition keeps the parsers out of WebAssembly builds
		return nil
	}
	info, err := buildinfo.ReadFile(file)
	if err != nil {
		return nil
	}
	return &Binary{info.Path, file, info}
}

// Setting returns a setting of the build, such as "-tags", or "".
func (b *Binary) Setting(key string) string {
	if b.info == nil {
		return ""
	}
	for _, s := range b.info.Settings {
		if s.Key == key {
			return s.Value
		}
	}
	return ""
}

// LocalModules returns the path of the main module, and those of the modules that come from a
// directory: replacements, and the modules of a workspace.
func (b *Binary) LocalModules() []string {
	if b.info == nil {
		return nil
	}
	paths := []string{cmp.Or(b.info.Main.Path, looseFiles)}
	for _, dep := range b.info.Deps {
		if cmp.Or(dep.Replace, dep).Version == "(devel)" {
			paths = append(paths, dep.Path)
		}
	}
	return paths
}

func (b *Binary) trimmed() bool { return b.Setting("-trimpath") == "true" }

// mainFile returns the path that the file with the function main had during the build. It is "" after a
// build with -trimpath.
func (b *Binary) mainFile() string {
	if runtime.GOOS == "wasip1" || b.trimmed() {
		return ""
	}
	if table := b.lines(); table != nil {
		if file, _ := mainPosition(table); filepath.IsAbs(file) {
			return filepath.FromSlash(file)
		}
	}
	return ""
}

// isTest reports whether "go test -c" has built the binary. The build information does not tell,
// because the tests of a main package have that of the program.
func (b *Binary) isTest() bool {
	table := b.lines()
	if table == nil {
		return false
	}
	file, _ := mainPosition(table)
	return filepath.Base(file) == "_testmain.go"
}

// lines returns the table that has the file and line of all code, or nil.
func (b *Binary) lines() *gosym.Table {
	if runtime.GOOS == "wasip1" {
		return nil
	}
	program, _ := os.ReadFile(b.file) // callers can do without the table
	for data := range lineTables(program) {
		table, err := gosym.NewTable(nil, gosym.NewLineTable(data, 0))
		if err == nil && table.LookupFunc("main.main") != nil {
			return table
		}
	}
	return nil
}

// lineTables returns the parts of a program that may be its line table (pclntab). That table begins
// with the same magic bytes in every executable format, also in stripped files. Other data may
// contain those bytes too, so a match is skipped if the function count after it is impossibly
// large. Package gosym would trust any count.
func lineTables(program []byte) iter.Seq[[]byte] {
	const magic = "\xf1\xff\xff\xff\x00\x00"
	const header = len(magic) + 2 // the two bytes are the sizes of an instruction and a pointer
	return func(yield func([]byte) bool) {
		for rest := program; ; rest = rest[len(magic):] {
			at := bytes.Index(rest, []byte(magic))
			if at < 0 || len(rest[at:]) < header+8 {
				return
			}
			rest = rest[at:]
			functions := endian.LittleEndian.Uint64(rest[header:])
			if functions < uint64(len(rest)/40) && !yield(rest) { // each needs more than 40 bytes
				return
			}
		}
	}
}

// module returns the directory of a module in which the program can be built, or "". It prefers the
// directory where the binary was built. Then it tries the directories in near, and their parents.
// For a program from a dependency, it first looks in near and its parents for a module that
// requires it, and then, unless that dependency was replaced, only in the module cache.
func (b *Binary) module(ctx context.Context, near ...string) string {
	var places []string
	if b.info != nil {
		if file := b.mainFile(); file != "" {
			places = withParents(filepath.Dir(file))
		}
	}
	around := withParents(near...)
	if b.info != nil && (b.info.Main.Sum != "" || b.info.Main.Replace != nil) {
		// The program is a dependency of the module that has built it, or comes from "go install".
		if root := firstMatch(around, b.isRequiredBy); root != "" {
			return root
		}
		if b.info.Main.Replace == nil { // only the module cache is sure to have the right version
			return firstMatch([]string{b.downloaded(ctx)}, b.isPackageOf)
		}
	}
	places = append(places, around...)
	if root := firstMatch(places, b.isPackageOf); root != "" {
		return root
	}
	return firstMatch(places, b.isRequiredBy)
}

// notFound returns the error for a program whose module was not found. where is advice on where its
// source must be.
func (b *Binary) notFound(where string) error {
	if b.info != nil && b.info.Main.Sum != "" {
		module := b.info.Main.Path + "@" + b.info.Main.Version
		return fmt.Errorf("%s is not in Go's module cache; get it with `go mod download %[1]s`", module)
	}
	return fmt.Errorf("no module provides package %s; %s", b.Program, where)
}

// firstMatch returns the first of the paths that fits, or "".
func firstMatch(dirs []string, fits func(string) bool) string {
	if i := slices.IndexFunc(dirs, fits); i >= 0 {
		return dirs[i]
	}
	return ""
}

// withParents returns the absolute paths of directories, each followed by its ancestors.
func withParents(dirs ...string) (all []string) {
	for _, start := range dirs {
		for dir, err := filepath.Abs(start); err == nil && !slices.Contains(all, dir); dir = filepath.Dir(dir) {
			all = append(all, dir)
		}
	}
	return all
}

var (
	moduleLine = regexp.MustCompile(`(?m)^\s*module\s+"?([^\s"]+)`)
	capital    = regexp.MustCompile(`[A-Z]`)
)

// isPackageOf reports whether the program is a package of the module at root.
func (b *Binary) isPackageOf(root string) bool {
	mod, _ := os.ReadFile(filepath.Join(root, "go.mod")) // most directories have none
	found := moduleLine.FindSubmatch(mod)
	if root == "" || found == nil {
		return false
	}
	modulePath := string(found[1])
	rest, ok := strings.CutPrefix(b.Program+"/", modulePath+"/")
	dir := filepath.Join(root, filepath.FromSlash(rest))
	return ok && len(goFiles(dir)) > 0 && enclosingModule(dir) == root // not in a nested module
}

func hasGoMod(dir string) bool { return exists(filepath.Join(dir, "go.mod")) }

// enclosingModule returns the root of the innermost module that contains dir, or "".
func enclosingModule(dir string) string { return firstMatch(withParents(dir), hasGoMod) }

// isRequiredBy reports whether the module at root requires the program's module, and knows all modules in
// the binary with the same checksums.
func (b *Binary) isRequiredBy(root string) bool {
	mod, _ := os.ReadFile(filepath.Join(root, "go.mod"))
	withoutOwnName := moduleLine.ReplaceAllString(string(mod), "")
	if b.info == nil || !slices.Contains(strings.Fields(withoutOwnName), b.info.Main.Path) {
		return false
	}
	sums, _ := os.ReadFile(filepath.Join(root, "go.sum"))
	unknown := func(m *debug.Module) bool { return !bytes.Contains(sums, []byte(m.Sum)) }
	return !unknown(&b.info.Main) && !slices.ContainsFunc(b.info.Deps, unknown)
}

// downloaded returns the directory for the program's module in Go's module cache.
func (b *Binary) downloaded(ctx context.Context) string {
	g, err := findGo(ctx, filepath.Dir(b.file))
	if err != nil {
		return ""
	}
	escape := func(letter string) string { return "!" + strings.ToLower(letter) }
	name := capital.ReplaceAllStringFunc(b.info.Main.Path+"@"+b.info.Main.Version, escape)
	return filepath.Join(g.Modules, filepath.FromSlash(name))
}

// moduleBelow returns the directory of the program's module if it is the only such module just below the
// given directories, or next to one of them. Otherwise it returns "".
func (b *Binary) moduleBelow(dirs ...string) string {
	if b.info.Main.Sum != "" {
		return ""
	}
	var roots []string
	for _, start := range dirs {
		dir, _ := filepath.Abs(start)
		children := subdirs(dir)
		roots = slices.Concat(roots, children, subdirs(children...), subdirs(filepath.Dir(dir)))
	}
	slices.Sort(roots)
	roots = slices.DeleteFunc(slices.Compact(roots), func(root string) bool { return !b.isPackageOf(root) })
	if len(roots) != 1 {
		return ""
	}
	return roots[0]
}

func subdirs(dirs ...string) (all []string) {
	for _, dir := range dirs {
		entries, _ := os.ReadDir(dir)
		for _, e := range entries {
			if e.IsDir() && !strings.HasPrefix(e.Name(), ".") {
				all = append(all, filepath.Join(dir, e.Name()))
			}
		}
	}
	return all
}

// goFiles returns the paths of the Go files in a directory.
func goFiles(dir string) (files []string) {
	entries, _ := os.ReadDir(dir)
	for _, e := range entries {
		if name := e.Name(); filepath.Ext(name) == ".go" && name[0] != '.' && name[0] != '_' && !e.IsDir() {
			files = append(files, filepath.Join(dir, name))
		}
	}
	return files
}
