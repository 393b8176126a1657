package suite

import (
	"bytes"
	"errors"
	"fmt"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/testcoord/words"
)

// This file has the line "files", which copies the user's project into the directories of peers.

func init() {
	programKind("files", 1, "files .", (*parser).files,
		docRow{"files PATH…", "copies [files and directories](servers.md#files) into each peer's directory, at their relative paths"})
}

// ProjectPath is a file or directory from a "files" or "mount" line.
type ProjectPath struct {
	// Name is its path in a peer's directory, which may be ".", or the absolute target of a mount.
	// From is its absolute path on this computer.
	Name, From string
	// Peers get a copy. It is nil for all peers.
	Peers []string
	// Entries has all that is copied. A directory precedes its contents.
	Entries []Entry
	// Version changes with the name, size, mode or time of any entry.
	Version string

	byName  map[string]int // indexes in Entries
	bytes   int64
	omitted []string // Options.Outputs, and the files of images
	hidden  []string // the targets of the mounts inside this one
	output  ownOutput
	// followInto is the directory into which a mount follows the relative links that leave it, or "".
	followInto string
}

// newProjectPath returns a path that is not listed yet.
func (p *parser) newProjectPath(name, from string, peers []string) *ProjectPath {
	followInto := ""
	if dir, err := filepath.Abs(p.currentDir()); err == nil && !p.keepsMountedLinks {
		followInto = withoutLinks(dir)
	}
	return &ProjectPath{
		Name: name, From: from, Peers: peers, followInto: followInto, omitted: slices.Concat(p.Outputs, p.suite.ImageFiles()),
		output: ownOutput{isOwnFile: p.IsOwnFile, files: p.Outputs, dirs: p.OutputDirs, logDir: p.LogDir, peers: p.Names.Peers},
	}
}

func (pp *ProjectPath) isMount() bool { return path.IsAbs(pp.Name) }

func (pp *ProjectPath) isFor(peer string) bool {
	return pp.Peers == nil || slices.Contains(pp.Peers, peer)
}

// clashes reports whether the path has a different file under the name of e. Directories merge.
func (pp *ProjectPath) clashes(e Entry) bool {
	i, has := pp.byName[e.Name]
	return has && pp.Entries[i].From != e.From && !(pp.Entries[i].Mode & e.Mode).IsDir()
}

func (p *parser) files(l words.Line) error {
	if p.atPrompt() {
		return words.ErrorAt(l.Col(0), "", "files are copied before the run; put this line in a suite, and start with that file")
	}
	p.needAtEnd(l, CanFiles)
	if r, ok := p.runner(); p.SkipProject || ok && !slices.Contains(r.Can, CanFiles) {
		return nil
	}
	for _, w := range l.Words[1:] {
		p.beforeEndChecks(l, func() error {
			if err := p.addToProject(w.Text); err != nil {
				return words.ErrorAt(w.Col, "", "cannot copy %s: %v", w.Raw, err)
			}
			return nil
		})
	}
	return nil
}

// addToProject adds one word of a "files" line. All peers of the suite must be known.
func (p *parser) addToProject(word string) error {
	if words.BeforeVariables(word) == word {
		return p.addProjectPath(word, p.scope.peers)
	}
	for i, peer := range p.Names.Peers {
		name, known := atPeer(word, peer, i)
		if !known {
			return errors.New("files are copied before the run, so the only variables allowed are params, $SELF and $I")
		}
		if !p.scope.has(peer) {
			continue
		}
		if err := p.addProjectPath(name, []string{peer}); err != nil {
			return err
		}
	}
	return nil
}

func (p *parser) addProjectPath(name string, peers []string) error {
	from, _ := filepath.Abs(filepath.Join(p.currentDir(), name)) // without a working directory, nothing is found
	meansHome := strings.HasPrefix(name, "~/") && isAbsent(from)
	if !filepath.IsLocal(name) || meansHome {
		return errors.New(`the path must be relative, and inside the suite's directory; ` +
			`for a project above that, begin the suite with "paths from .."`)
	}
	added := p.newProjectPath(path.Clean(filepath.ToSlash(name)), from, peers)
	if err := added.list(); err != nil {
		return err
	}
	if disk := p.suite.MachineLimits.Disk; disk > 0 && added.bytes > disk {
		return fmt.Errorf(`its %d bytes do not fit on the disk; raise "limit disk"`, added.bytes)
	}
	for _, old := range p.suite.Project {
		if peers != nil && !slices.ContainsFunc(peers, old.isFor) {
			continue
		}
		if i := slices.IndexFunc(added.Entries, old.clashes); i >= 0 {
			return fmt.Errorf("%s already comes from %s; name only one of them", added.Entries[i].Name, old.From)
		}
	}
	p.suite.Project = append(p.suite.Project, added)
	return nil
}

// projectName returns where the "files" lines put a file in a peer's directory, or "". The path of
// the file is absolute.
func (s *Suite) projectName(peer, file string) string {
	for _, pp := range s.Project {
		below, err := filepath.Rel(pp.From, file)
		if err == nil && filepath.IsLocal(below) && pp.isFor(peer) {
			if name := path.Join(pp.Name, filepath.ToSlash(below)); pp.has(name) {
				return name
			}
		}
	}
	return ""
}

// has reports whether a name is that of an entry, or leads through a link among the entries.
func (pp *ProjectPath) has(name string) bool {
	for at := name; at != "."; at = path.Dir(at) {
		if i, listed := pp.byName[at]; listed {
			return at == name || pp.Entries[i].Link != ""
		}
	}
	return false
}

// isInProject reports whether all peers of the current line get a file from "files" lines, under
// this name. Both arguments may contain $SELF and $I.
func (p *parser) isInProject(absPath, name string) bool {
	for i, peer := range p.Names.Peers {
		from, _ := atPeer(absPath, peer, i)
		as, _ := atPeer(name, peer, i)
		if p.scope.has(peer) && !isAbsent(from) && p.suite.projectName(peer, from) != path.Clean(as) {
			return false
		}
	}
	return true
}

// ScriptCopy returns the name in a peer's directory of a program that is a script from a "files"
// line, or else "". Runners start that copy, because a script uses the files around it.
func (s *Suite) ScriptCopy(peer, program string) string {
	if len(s.Project) == 0 || filepath.Base(program) == program { // a bare name is in PATH
		return ""
	}
	file, _ := filepath.Abs(program) // without a working directory, nothing is found
	if name := s.projectName(peer, file); name != "" && (isCode(file) || bytes.HasPrefix(textOf(file), []byte("#!"))) {
		return name
	}
	return ""
}
