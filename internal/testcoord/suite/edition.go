package suite

import (
	"peerlab.example/peerlab/internal/testcoord/program"
	"peerlab.example/peerlab/internal/testcoord/words"
)

// Edition is the header line that turns on all better defaults. Released suites keep their meaning,
// so a new default needs such a line.
const Edition = "edition " + editionNumber

const editionNumber = "2"

// Demands are what a suite requires of its programs without a line that says so.
type Demands struct {
	// SteadyService requires a series of successful requests after the faults, not only a single one.
	SteadyService bool
	// MonotonicReads requires that a peer's reads of a set keep the values that it has returned.
	MonotonicReads bool
	// Responses requires that a server answers or closes each HTTP request of a workload.
	Responses bool
	// NoHandlerPanics fails the run if Go's net/http logs a panic that it has recovered.
	NoHandlerPanics bool
}

func init() {
	kinds["edition"] = &lineKind{
		header: true, args: 1, example: Edition, parse: (*parser).edition, table: "header",
		rows: []docRow{{Edition, "turns on [the current defaults](reference/editions.md); also counts in an included file"}},
	}
}

// edition turns the edition into settings. No other code knows its number.
func (p *parser) edition(l words.Line) (any, error) {
	if number := l.Words[1].Text; number != editionNumber {
		text := "unknown edition %q; update peerlab, or write %q"
		if number == "1" {
			text = "unknown edition %q; for the earlier defaults, remove this line, or else write %q"
		}
		p.report(l, words.ErrorAt(l.Col(1), "", text, number, Edition))
		p.unknownEdition, p.stopped = p.errs[len(p.errs)-1], true
		return nil, nil
	}
	s := p.suite
	s.Strict, s.Sending, s.Fast, p.impliesNeedsImages = true, true, true, true
	s.Demands = Demands{SteadyService: true, MonotonicReads: true, Responses: true, NoHandlerPanics: true}
	p.keepsMountedLinks = true
	s.LimitsAttempts, p.jsonSyntax = true, true
	if p.jsonAsWords != nil {
		return nil, words.ErrorAt(l.Col(0), "", "%q changes the meaning of %s; move it before that line", Edition, *p.jsonAsWords)
	}
	return nil, l.MustEndAt(2)
}

// readsJSON reports whether "json PATH" in an assignment selects a field, and a JSON body keeps its
// quotes. l is a line that depends on it, so a later "edition" line must not change the answer.
func (p *parser) readsJSON(l words.Line) bool {
	if !p.jsonSyntax && p.jsonAsWords == nil {
		p.jsonAsWords = &sourcePos{p.file, l.No}
	}
	return p.jsonSyntax
}

// needsImages reports whether the lines so far forbid replacing an image by local programs or files.
func (p *parser) needsImages() bool { return p.suite.Program.NeedsImages || p.impliesNeedsImages }

// implyNeedsImages adds the edition's "needs images" to a suite with an image. All lines must have
// been read.
func (p *parser) implyNeedsImages() {
	if s := p.suite.Program; p.impliesNeedsImages && s.Any((*program.Spec).HasImage) {
		s.NeedsImages = true
	}
}

// DefaultsToFast returns [Suite.Fast] even for a suite with mistakes. Parse needs to know the runner,
// so a command asks this first. It ignores opt.Runner.
func DefaultsToFast(file string, src []byte, opt Options) bool {
	opt.Runner, opt.Lacks, opt.SkipProject = "", nil, true
	return readSuite(file, src, opt).suite.Fast
}
