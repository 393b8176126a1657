package gobuild

import (
	"context"
	"fmt"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
)

// A suite can name a program by an import path, as in "program go.etcd.io/etcd/server/v3". Like all
// relative names, that is joined to the suite's directory, which gives a path that does not exist.
// This file recognizes such paths, and finds the package in the module of that directory.

// hostFirst matches a path that begins with the name of a host, and not with a directory such as redis-7.2.4.
var hostFirst = regexp.MustCompile(`^([a-z0-9-]+\.)+[a-z]+/`)

// splitImport splits a path that does not exist into the last directory that does, and an import path, such
// as go.etcd.io/etcd/server/v3. It returns "" for both unless the rest begins with the name of a host.
func splitImport(path string) (dir, importPath string) {
	whole, _ := filepath.Abs(path) // without a working directory, nothing exists
	dir = firstMatch(withParents(whole), exists)
	rest, _ := filepath.Rel(dir, whole)
	importPath = filepath.ToSlash(rest)
	if !hostFirst.MatchString(importPath) {
		return "", ""
	}
	return dir, importPath
}

// IsImport reports whether a path is a directory with an import path after it. The module of that
// directory chooses the version of the package.
func IsImport(path string) bool {
	dir, _ := splitImport(path)
	return dir != ""
}

// findImport returns the source of a program that the module of a directory requires.
func findImport(ctx context.Context, dir, importPath string) (Source, error) {
	if enclosingModule(dir) == "" {
		return Source{}, fmt.Errorf("program %s not found: no such file, and an import path needs a go.mod file in %s "+
			"or a parent directory; to create one, run there: go mod init lab && go get -tool %[1]s", importPath, dir)
	}
	g, err := findGo(ctx, dir)
	if err != nil {
		return Source{}, fmt.Errorf("find the package %s: %w", importPath, err)
	}
	if flagIn(g.goFlags, "mod") == "mod" { // the go command would download a mistyped name, and edit go.mod
		g.goFlags += " -mod=readonly"
	}
	// Most machines have Linux. With -deps, the go command also reports what is missing in go.sum.
	g.buildFor("linux", runtime.GOARCH)
	const nameOnly = "-f={{if not .DepOnly}}{{.Name}}{{end}}"
	out, err := g.Run(ctx, []string{"CGO_ENABLED=1"}, "list", "-deps", nameOnly, "--", importPath)
	switch {
	case err != nil:
		return Source{}, fmt.Errorf("program %s not found: it is neither a file nor a package that the module requires; "+
			"to add it, run in %s: go get -tool %[1]s\n%[3]w", importPath, dir, err)
	case strings.TrimSpace(string(out)) != "main":
		return Source{}, fmt.Errorf("%s is not a main package; specify the import path of a program", importPath)
	}
	return Source{Dir: dir, Package: importPath}, nil
}
