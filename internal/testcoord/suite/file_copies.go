package suite

import (
	"cmp"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/testcoord/program"
	"peerlab.example/peerlab/internal/testcoord/words"
)

// This file handles arguments that name a file next to the suite. "./NAME" refers to the original,
// and a plain "NAME" gives each peer a private copy in its own directory. There are two exceptions:
// a script that the line runs stays in place, and data of the program itself is not copied.
// None of this applies to a file that a "files" line copies.

// ProgramDir returns the directory from which the main file finds programs and their files.
func (s *Suite) ProgramDir() string { return cmp.Or(s.programDir, s.Dir) }

// currentDir returns the directory against which the file being parsed resolves programs and their
// files.
func (p *parser) currentDir() string {
	if p.file == p.suite.File {
		return p.suite.ProgramDir()
	}
	return filepath.Dir(p.file)
}

// Copy is a file or directory next to the suite that a line names without "./". Peers get copies of
// it.
type Copy struct {
	// Peer is the only peer that gets it, or "" for all.
	Peer string
	// Entries are the file, or the directory and then all that it has. Their names are relative to
	// the directory of a peer.
	Entries []Entry
}

// CopiesOf returns the files to put into a peer's directory before its first start.
func (s *Suite) CopiesOf(peer string) (entries []Entry) {
	for _, c := range s.Copies {
		if c.Peer == "" || c.Peer == peer {
			entries = append(entries, c.Entries...)
		}
	}
	for _, pp := range s.Project {
		if pp.isFor(peer) {
			entries = append(entries, pp.Entries...)
		}
	}
	return withoutOverlaps(entries)
}

// withoutOverlaps keeps the first entry for each name, because a suite can name both a directory and
// a file in it. One name may be a link in one listing, and a directory in another.
func withoutOverlaps(all []Entry) (kept []Entry) {
	seen, isLink, isParent := map[string]bool{}, map[string]bool{}, map[string]bool{}
	for _, e := range all {
		skip := seen[e.Name] || e.Link != "" && isParent[e.Name]
		for dir := path.Dir(e.Name); dir != path.Dir(dir); dir = path.Dir(dir) {
			skip, isParent[dir] = skip || isLink[dir], true
		}
		if !skip {
			seen[e.Name], isLink[e.Name], kept = true, e.Link != "", append(kept, e)
		}
	}
	return kept
}

// oldDataNote warns of a copy that could hide lost writes.
const oldDataNote = "peers start with a copy of %s; delete it if it has the data of an earlier run"

// resolveFileArg returns word i as the program will receive it. The word, or the value in
// --flag=value, may name a file or directory next to the suite. ./NAME and ../NAME then become
// absolute paths, and other names are copied to the peers. A name must contain a dot or a slash to
// be copied, so that "--dir data" never picks up old data. dir is put before the name of a copy:
// it is "$DIR/" if the program does not run in its peer's directory, and otherwise "".
func (p *parser) resolveFileArg(l words.Line, i int, dir string) string {
	text := l.Words[i].Text
	flag, name := "", filepath.ToSlash(text)
	if before, value, ok := strings.Cut(text, "="); ok && strings.HasPrefix(text, "-") {
		flag, name = before+"=", filepath.ToSlash(value)
	}
	isName := strings.Trim(name, "./") != "" && !path.IsAbs(name) && !filepath.IsAbs(name) // not "." or "../"
	if !isName || !strings.ContainsAny(name, "./") {
		return text
	}
	absPath, _ := filepath.Abs(filepath.Join(p.currentDir(), name)) // without a working directory, nothing is found
	// With $SELF or $I in the name, each peer has its own path.
	paths := slices.DeleteFunc(pathsOf(absPath, p.Names.Peers, p.scope.has), isAbsent)
	if len(paths) == 0 || p.imageWins(l, i, p.scope.has) {
		return text
	}
	if p.isInProject(absPath, name) {
		if p.isOwnData(name, paths[0]) {
			p.note(l, oldDataNote, program.Line{name})
		}
		p.noteLocalName(name, p.scope.has)
		return flag + dir + name
	}
	if p.isOwnData(name, paths[0]) {
		p.note(l, "not copying %s from the suite's directory: it holds program data, which each peer keeps separately",
			program.Line{name})
		return text
	}
	p.noteLocalName(name, p.scope.has)
	p.report(l, p.need(l.Col(0), CanFiles, forHeader))
	if isExplicit(name) || isScript(l, i) {
		p.suite.files = append(p.suite.files, File{Name: absPath, Paths: paths})
		return flag + absPath
	}
	// A copy normally keeps its name. If that name leads out of the peer's directory, or is taken
	// by another file, the copy goes into a new subdirectory.
	typedName := name
	copies := p.copies(l, absPath, name)
	leavesPeerDir := slices.Contains(strings.Split(name, "/"), "..")
	if len(copies) > 0 && (leavesPeerDir || slices.ContainsFunc(copies, p.suite.clashes)) {
		name = fmt.Sprintf("copy%d/%s", len(p.suite.Copies), filepath.Base(absPath))
		copies = p.copies(l, absPath, name)
	}
	for _, c := range copies {
		p.suite.addCopy(c)
		p.suite.addModules(c)
	}
	if len(copies) > 0 {
		p.scope.spec.Copied = append(p.scope.spec.Copied, typedName)
	}
	return flag + dir + name
}

// addCopy adds a copy once. The files that it includes come with it.
func (s *Suite) addCopy(c Copy) {
	same := func(old Copy) bool { return old.Peer == c.Peer && old.Entries[0] == c.Entries[0] }
	if slices.ContainsFunc(s.Copies, same) {
		return
	}
	s.Copies = append(s.Copies, c)
	for _, e := range includedBy(c.Entries[0]) {
		if named := (Copy{c.Peer, []Entry{e}}); !s.clashes(named) {
			s.addCopy(named)
		}
	}
}

// addModules also copies the source files that a copied script imports.
func (s *Suite) addModules(script Copy) {
	for _, entries := range modulesOf(script.Entries[0]) {
		if module := (Copy{script.Peer, entries}); !s.clashes(module) {
			s.addCopy(module)
		}
	}
}

// isExplicit reports whether a name begins with ./ or ../, which asks for the original and not a
// copy.
func isExplicit(name string) bool {
	return strings.HasPrefix(name, "./") || strings.HasPrefix(name, "../")
}

// copies returns the copies to make of the file at absPath, under a name. Both may contain
// $SELF and $I, and then differ between peers. A file that cannot be copied gets only a note,
// because the word may match a file name by coincidence.
func (p *parser) copies(l words.Line, absPath, name string) (all []Copy) {
	peers := p.Names.Peers
	hasVariables := words.BeforeVariables(absPath) != absPath
	if !hasVariables && !p.scope.isForBlock() {
		peers = []string{""} // one Copy without a Peer serves all peers
	}
	for i, peer := range peers {
		from, _ := atPeer(absPath, peer, i)
		as, _ := atPeer(name, peer, i)
		if isAbsent(from) || !p.scope.has(peer) {
			continue
		}
		entries, err := List(from, path.Clean(as))
		if err != nil {
			p.note(l, "cannot copy %s to the peers: %v. To use it in place, write ./%[1]s", as, err)
			continue
		}
		if slices.ContainsFunc(entries, isData) {
			p.note(l, oldDataNote, as)
		}
		all = append(all, Copy{peer, entries})
	}
	return all
}

// clashes reports whether a different file is already copied under the same name. That can happen
// because an included suite resolves names against its own directory.
func (s *Suite) clashes(c Copy) bool {
	top := c.Entries[0]
	inProject := slices.ContainsFunc(s.Project, func(pp *ProjectPath) bool { return pp.clashes(top) })
	return inProject || slices.ContainsFunc(s.Copies, func(old Copy) bool {
		return slices.ContainsFunc(old.Entries, func(e Entry) bool { return e.Name == top.Name && e.From != top.From })
	})
}

// isAbsent reports whether a path leads to neither a file nor a directory.
func isAbsent(file string) bool {
	info, err := os.Stat(file)
	return err != nil || !info.IsDir() && !info.Mode().IsRegular()
}

// note adds a warning about a valid line, unless an earlier line got the same one.
func (p *parser) note(l words.Line, format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	if !slices.ContainsFunc(p.suite.Notes, func(old string) bool { return strings.HasSuffix(old, text) }) {
		p.suite.Notes = append(p.suite.Notes, fmt.Sprintf("%s: %s", sourcePos{p.file, l.No}, text))
	}
}
