package suite

import (
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/program"
	"peerlab.example/peerlab/internal/testcoord/words"
)

// For a peer with an image, a relative path can mean a file in the image's WORKDIR, or one next to
// the suite. The local file wins, unless the suite says "needs images".

// LocalNames returns the relative paths in the lines of a peer that stand for files next to the
// suite. Runners look for them in the peer's image, and report those that it has with HiddenFile.
func (s *Suite) LocalNames(peer string) []string { return s.localNames[peer] }

// HiddenFile returns the warning for a local file that a peer gets in place of one in its image.
func HiddenFile(peer, name string) *record.Warning {
	const text = "%s gets %s from the suite's directory, which hides the one in its image; " +
		`add %q to use the image's, and also "mount" to replace it`
	return new(record.Unapplied.At([]string{peer}, text, peer, name, NeedsImages).About(name))
}

// noteLocalName records that a relative path stands for a local file at the peers that use it.
func (p *parser) noteLocalName(name string, uses func(peer string) bool) {
	if p.finished || !p.suite.Program.Any((*program.Spec).HasImage) {
		return
	}
	all := p.suite.localNames
	for i, peer := range p.Names.Peers {
		if own, ok := atPeer(name, peer, i); ok && uses(peer) && p.hasImage(peer) && !slices.Contains(all[peer], own) {
			all[peer] = append(all[peer], own)
		}
	}
}

// splitByImage returns the peers that use a line: those with an image, and the others.
func (p *parser) splitByImage(uses func(peer string) bool) (with, without []string) {
	for _, peer := range p.Names.Peers {
		switch {
		case !uses(peer):
		case p.hasImage(peer):
			with = append(with, peer)
		default:
			without = append(without, peer)
		}
	}
	return with, without
}

// imageWins reports whether word i names a file in the image, although the suite has one too. It
// reports an error if that differs between the peers that use the word.
func (p *parser) imageWins(l words.Line, i int, uses func(peer string) bool) bool {
	if !p.suite.Program.NeedsImages {
		return false
	}
	with, without := p.splitByImage(uses)
	if len(with) > 0 && len(without) > 0 {
		const text = `%s would be a file in the image for %s, but a local one for %s; move this line into their "for" blocks`
		p.report(l, words.ErrorAt(l.Col(i), "", text, l.Words[i].Raw, with[0], without[0]))
	}
	return len(with) > 0
}

// isProgramOfImage reports whether the program f, which l names by a relative path, is in the
// images of its peers. All peers of the suite must be known.
func (p *parser) isProgramOfImage(l words.Line, f File) bool {
	r, hasRunner := p.runner()
	if hasRunner && !slices.Contains(r.Can, CanImage) {
		return false
	}
	if local := slices.DeleteFunc(pathsOf(f.Name, p.Names.Peers, f.runs), isAbsent); len(local) > 0 {
		return p.imageWins(l, 0, f.runs)
	}
	first, _, _ := strings.Cut(l.First(), "/")
	isImportPath := strings.Contains(strings.TrimLeft(first, "."), ".") && !p.suite.Program.NeedsImages
	with, without := p.splitByImage(f.runs)
	return len(with) > 0 && len(without) == 0 && !isImportPath
}

// resolveProgramAtEnd decides whether the latest of the suite's files, a program with a relative
// path, is local. If it is not, line gets the path back as l has it.
func (p *parser) resolveProgramAtEnd(l words.Line, line program.Line) {
	index := len(p.suite.files) - 1
	p.atEnd(l, func() error {
		f := &p.suite.files[index]
		if p.isProgramOfImage(l, *f) {
			line[0], f.inImage = l.First(), true
		} else {
			p.noteLocalName(l.First(), f.runs)
		}
		return nil
	})
}

// hasRelativeImage reports whether an "image" line names an archive or a layout by a relative path.
func hasRelativeImage(s *program.Spec) bool { return strings.HasPrefix(s.Image, ".") }
