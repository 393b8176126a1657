package suite

import (
	"crypto/sha256"
	"fmt"
	"hash"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
)

// Limits of one path in a "files" or "mount" line.
const (
	maxProjectEntries = 200_000
	maxProjectBytes   = 1 << 30
)

// searchResult matches the files that a search writes next to its suite.
var searchResult = regexp.MustCompile(`\.seed-[-\d]+\.lab$|\.shard-\d+-of-\d+\.`)

// IsNeverCopied reports whether "files" skips this name inside a directory. Python's bytecode would be
// stale, because copies have other times.
func IsNeverCopied(name string) bool {
	return name == ".git" || name == "__pycache__" || searchResult.MatchString(name)
}

// projectListing fills a ProjectPath.
type projectListing struct {
	*ProjectPath
	top     string // From, without links
	version hash.Hash
}

// WithCurrentProject returns a copy of the suite, whose Project lists the files as they are now.
func (s *Suite) WithCurrentProject() (*Suite, error) {
	current := *s
	current.Project = nil
	for _, old := range s.Project {
		pp := *old
		if err := pp.list(); err != nil {
			return nil, fmt.Errorf("cannot copy %s: %w", pp.Name, err)
		}
		current.Project = append(current.Project, &pp)
	}
	return &current, nil
}

// ProjectChanged reports whether a "files" or "mount" line would now copy something else, or fail.
func (s *Suite) ProjectChanged() bool {
	return slices.ContainsFunc(slices.Concat(s.Project, s.Mounted), func(old *ProjectPath) bool {
		current := *old
		return current.list() != nil || current.Version != old.Version
	})
}

// list finds the entries, except for peerlab's output and the suite's images.
func (pp *ProjectPath) list() error {
	if isAbsent(pp.From) {
		return fmt.Errorf("there is no file or directory %s", pp.From)
	}
	var skipped []fs.FileInfo
	for _, file := range pp.omitted {
		if info, err := os.Stat(file); err == nil {
			skipped = append(skipped, info)
		}
	}
	if pp.Name != "." && !isOneOf(pp.From, pp.output.dirs) && pp.output.fills(pp.From) {
		pp.output = ownOutput{} // the line asks for an earlier report
	}
	pp.Entries, pp.byName, pp.bytes = nil, map[string]int{}, 0
	l := projectListing{pp, withoutLinks(pp.From), sha256.New()}
	err := l.add(pp.From, pp.Name, skipped)
	pp.Version = fmt.Sprintf("%x", l.version.Sum(nil))
	return err
}

// add adds a file, or a directory with its contents. skipped has the omitted files, and the
// enclosing directories, to which a link may lead back.
func (l projectListing) add(from, name string, skipped []fs.FileInfo) error {
	file, err := os.Open(from) // so that "check" finds an unreadable file
	if err != nil {
		return err
	}
	info, err := file.Stat()
	_ = file.Close() // it was only read
	isSame := func(other fs.FileInfo) bool { return os.SameFile(other, info) }
	if err != nil || name != l.Name && slices.ContainsFunc(skipped, isSame) {
		return err
	}
	e := Entry{Name: name, From: from, Mode: info.Mode().Perm()}
	if !info.IsDir() {
		l.bytes += info.Size()
		e.Size, e.ModTime = info.Size(), info.ModTime().UnixNano()
		return l.addEntry(e)
	}
	e.Mode |= fs.ModeDir | ownerAccess
	if err := l.addEntry(e); err != nil {
		return err
	}
	return l.addContents(e, append(skipped, info))
}

func (l projectListing) addContents(dir Entry, skipped []fs.FileInfo) error {
	inside, err := os.ReadDir(dir.From)
	for i := 0; i < len(inside) && err == nil; i++ {
		base, kind := inside[i].Name(), inside[i].Type()
		from, name := filepath.Join(dir.From, base), path.Join(dir.Name, base)
		switch {
		case IsNeverCopied(base) && !l.isMount(): // as in Docker, a program can ask git for its version
		case slices.Contains(l.hidden, name), l.output.has(dir.From, inside[i]):
		case kind.IsDir() || kind.IsRegular():
			err = l.add(from, name, skipped)
		case kind == fs.ModeSymlink && l.isMount():
			err = l.addMountedLink(from, name, skipped)
		case kind == fs.ModeSymlink && !isAbsent(from):
			err = l.addLink(from, name, skipped)
		}
	}
	return err
}

// addMountedLink adds a link as it is, except for followInto. In an image, no link can lead to a
// file of this computer.
func (l projectListing) addMountedLink(from, name string, skipped []fs.FileInfo) error {
	target, err := os.Readlink(from)
	if err != nil {
		return err
	}
	leadsInto := func(dir string) bool { return isWithin(filepath.ToSlash(withoutLinks(from)), filepath.ToSlash(dir)) }
	if l.followInto != "" && !filepath.IsAbs(target) && !isAbsent(from) && !leadsInto(l.top) && leadsInto(l.followInto) {
		return l.add(from, name, skipped)
	}
	return l.addEntry(Entry{Name: name, From: from, Mode: fs.ModeSymlink | fs.ModePerm, Link: filepath.ToSlash(target)})
}

// addLink keeps a link whose target is copied too, as node_modules/.bin needs. Any other link
// becomes a copy of its target, so that no write can reach an original.
func (l projectListing) addLink(from, name string, skipped []fs.FileInfo) error {
	below, err := filepath.Rel(l.top, withoutLinks(from))
	if err != nil || !filepath.IsLocal(below) {
		return l.add(from, name, skipped)
	}
	target, _ := filepath.Rel(path.Dir(name), filepath.Join(l.Name, below)) // both are in the peer's directory
	return l.addEntry(Entry{Name: name, From: from, Mode: fs.ModeSymlink | fs.ModePerm, Link: filepath.ToSlash(target)})
}

func (l projectListing) addEntry(e Entry) error {
	if len(l.Entries) >= maxProjectEntries || l.bytes > maxProjectBytes {
		const text = "it exceeds %d files or %d GiB at %s; name only what the program needs"
		return fmt.Errorf(text, maxProjectEntries, maxProjectBytes>>30, e.Name)
	}
	if e.Name != "." { // the runner makes the peer's directory
		l.byName[e.Name], l.Entries = len(l.Entries), append(l.Entries, e)
		_, _ = fmt.Fprintln(l.version, e)
	}
	return nil
}
