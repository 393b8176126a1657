package suite

import (
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
)

// This file lists the files that are copied from the suite's directory to the machine of a peer.

// Limits of a directory that is copied to machines.
const (
	maxEntries  = 10_000
	maxDirBytes = 256 << 20
)

// ownerAccess is added to the mode of a directory, because peerlab must fill the copy, and delete
// it later.
const ownerAccess = 0o700

// Entry is a file or a directory for a machine.
type Entry struct {
	// Name is the path on the peer's machine, with slashes. From is the path on this computer.
	Name, From string
	// Mode has its permissions, and fs.ModeDir for a directory.
	Mode fs.FileMode
	// Link is the target of a symbolic link, or "". Only a ProjectPath has links.
	Link string
	// Size and ModTime, in Unix nanoseconds, make the entry of an edited file differ. Only the files
	// of a ProjectPath have them.
	Size, ModTime int64
}

// List returns the entries for copying the path from to the path name: one for a file, or a
// directory followed by everything in it. It follows symbolic links, so that no copy leads back to
// the original. It leaves out sockets, broken links and loops of links.
func List(from, name string) ([]Entry, error) {
	var l dirListing
	err := l.add(from, name, nil)
	return l.entries, err
}

type dirListing struct {
	entries []Entry
	bytes   int64
}

// add adds a file, or a directory with its contents. above has the enclosing directories, and is
// used to detect loops of links.
func (l *dirListing) add(from, name string, above []fs.FileInfo) error {
	if len(above) > 0 && isAbsent(from) {
		return nil
	}
	file, err := os.Open(from)
	if err != nil {
		return err
	}
	info, err := file.Stat()
	_ = file.Close() // it was only read
	if err != nil || slices.ContainsFunc(above, func(o fs.FileInfo) bool { return os.SameFile(o, info) }) {
		return err
	}
	l.bytes += info.Size()
	if len(above) > 0 && (len(l.entries) > maxEntries || l.bytes > maxDirBytes) {
		return fmt.Errorf("the directory has more than %d files or %d MiB", maxEntries, maxDirBytes>>20)
	}
	if !info.IsDir() {
		l.entries = append(l.entries, Entry{Name: name, From: from, Mode: info.Mode().Perm()})
		return nil
	}
	l.entries = append(l.entries, Entry{Name: name, From: from, Mode: fs.ModeDir | info.Mode().Perm() | ownerAccess})
	inside, err := os.ReadDir(from)
	for i := 0; i < len(inside) && err == nil; i++ {
		err = l.add(filepath.Join(from, inside[i].Name()), path.Join(name, inside[i].Name()), append(above, info))
	}
	return err
}

// includeLine matches a line such as "include auth.conf;" or "import conf.d/*.conf".
var includeLine = regexp.MustCompile(`(?im)^[ \t]*[!.@]?(?:include\w*|import)[ \t=:]+["']?([-\w.*][-\w.*/]*)`)

// includedBy returns the files that a configuration includes. Programs look for them next to it.
func includedBy(config Entry) (found []Entry) {
	dir := filepath.Dir(config.From)
	for _, m := range includeLine.FindAllSubmatch(textOf(config.From), -1) {
		names, _ := fs.Glob(os.DirFS(dir), path.Clean(string(m[1]))) // the pattern has no other sign than *
		for _, name := range names {
			if from := filepath.Join(dir, name); isFile(from) {
				entries, _ := List(from, path.Join(path.Dir(config.Name), name)) // the program reports an unreadable file
				found = append(found, entries...)
			}
		}
	}
	return found
}

// textOf returns the content of a file that may be a configuration or a script, or nil.
func textOf(file string) []byte {
	const most = 1 << 20 // bytes
	if info, err := os.Stat(file); err != nil || info.Size() > most {
		return nil
	}
	text, _ := os.ReadFile(file) // a directory has none
	return text
}
