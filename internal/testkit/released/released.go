// Package released lists the releases of peerlab, and has files that each of them wrote:
//
//	for _, commit := range released.Commits {
//		text, err := fs.ReadFile(released.Files(commit), "config.yaml")
//
// Users have such files, so every later version must read them. Never change them. After a release,
// add its commit here, and its files to testdata.
package released

import (
	"embed"
	"io/fs"
	"slices"
)

// Commits are the releases, oldest first.
var Commits = []string{
	"7df4f3b9", "4cb83130", "a827a43c", "507cfcdb", "7e9205a5", "f8c03135", "b45cdd02", "30c61674", "10eec016",
	"71a88f53",
}

//go:embed testdata
var files embed.FS

// Since returns a release and all later ones.
func Since(commit string) []string { return Commits[slices.Index(Commits, commit):] }

// With returns the releases that have a file or directory. The samples of a release may leave out
// a kind of file whose format has not changed. With panics if there is none, so that no test is empty.
func With(name string) []string {
	commits := slices.DeleteFunc(slices.Clone(Commits), func(commit string) bool {
		_, err := fs.Stat(Files(commit), name)
		return err != nil
	})
	if len(commits) == 0 {
		panic("no release has " + name)
	}
	return commits
}

// Files returns the files that a release wrote.
func Files(commit string) fs.FS {
	dir, _ := fs.Sub(files, "testdata/"+commit) // the path is valid
	return dir
}
