package suite

import (
	"slices"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/testcoord/program"
	"peerlab.example/peerlab/internal/testcoord/words"
)

// This file has the "for" block, which gives some peers their own program.

func init() {
	kinds["for"] = &lineKind{
		header: true, traits: HasBody, args: 1, example: "for alice,bob", parse: (*parser).parseForBlock, table: "programs",
		rows: []docRow{{"for WHO … end", "applies header lines to [some peers](servers.md#several-programs)"}},
	}
}

// programScope collects the header lines that describe programs: either the top-level ones, or
// those of one "for" block.
type programScope struct {
	spec      *program.Spec
	lines     map[string]int // the line number of each keyword that may appear only once
	used      bool           // whether the scope has any line yet
	lastReady sourcePos      // the latest "ready" line

	at    sourcePos  // the first line of a block
	who   words.Line // the words after "for"; empty for the top-level scope
	peers []string   // the peers that who selects; set once all lines are parsed
}

func newScope(spec *program.Spec) *programScope {
	return &programScope{spec: spec, lines: map[string]int{}}
}

func (s *programScope) isForBlock() bool { return len(s.who.Words) > 0 }

// has reports whether the lines are for a peer.
func (s *programScope) has(peer string) bool {
	return !s.isForBlock() || slices.Contains(s.peers, peer)
}

// rejectDuplicate returns an error if the scope already has a line with this keyword.
func (s *programScope) rejectDuplicate(l words.Line) error {
	if before, ok := s.lines[l.First()]; ok {
		return words.ErrorAt(l.Col(0), "", "%s is already set in line %d", l.First(), before)
	}
	s.lines[l.First()] = l.No
	return nil
}

// parseForBlock parses a "for" block up to its end.
func (p *parser) parseForBlock(l words.Line) (any, error) {
	if len(p.blocks) > 0 {
		return nil, words.ErrorAt(l.Col(0), "", `"for" belongs in the header, outside of all blocks`)
	}
	topLevel, errsBefore := p.scope, len(p.errs)
	block := newScope(&program.Spec{})
	block.at, block.who = sourcePos{p.file, l.No}, l.After(1)
	earlier := p.forBlocks
	p.forBlocks = append(p.forBlocks, block)
	file, from := p.file, slices.Clone(p.from)
	partIndex := len(topLevel.spec.Parts)
	topLevel.spec.Parts = append(topLevel.spec.Parts, program.Part{Spec: block.spec})
	// Later lines may declare more peers, so find the block's peers only at the end.
	p.resolveForBlocks = append(p.resolveForBlocks, func() {
		p.file, p.from = file, from // so that errors point to this line, even in an included file
		var err error
		block.peers, err = p.resolvePeers(block.who)
		topLevel.spec.Parts[partIndex].Peers = block.peers
		for i := 0; i < len(earlier) && err == nil; i++ {
			err = p.checkOverlap(l, block, earlier[i])
		}
		p.report(l, err)
	})
	p.scope = block
	ended := p.body(p.step, 1, "") // once, and without a loop variable
	p.scope = topLevel
	switch {
	case p.stopped || len(p.errs) > errsBefore:
	case !ended:
		p.report(l, words.ErrorAt(l.Col(0), "", "this \"for\" block has no \"end\""))
	case !block.used:
		p.report(l, words.ErrorAt(l.Col(0), "", "this \"for\" block is empty"))
	}
	return nil, nil
}

// resolvePeers returns the peers of names and groups. All peers of the suite must be known.
func (p *parser) resolvePeers(l words.Line) (peers []string, err error) {
	for _, w := range l.Words {
		found, err := p.Names.Mentioned(w.Text, w.Col)
		if err != nil {
			return nil, err
		}
		if slices.Contains(found, "all") {
			return nil, words.ErrorAt(w.Col, "", `expected peer or group names; for all peers, put the lines outside "for"`)
		}
		peers = append(peers, phrase.Without(found, peers)...)
	}
	return peers, nil
}

// checkInForBlock returns an error for a line that a "for" block cannot have.
func (p *parser) checkInForBlock(l words.Line) error {
	k := p.kindOf(l.First())
	describesProgram := k != nil && k.program && !l.Words[0].Quoted
	if !p.scope.isForBlock() || l.Is(0, "end") || describesProgram {
		return nil
	}
	allowed := slices.DeleteFunc(firstWords(), func(word string) bool { return !kinds[word].program })
	allowed = append(allowed, forWords()...)
	slices.Sort(allowed)
	return words.ErrorAt(l.Col(0), phrase.Nearest(l.First(), allowed),
		`a "for" block can contain only %s, and then "end"`, phrase.List(allowed))
}

// needsForBlock returns the error for a line that is valid only in a "for" block.
func needsForBlock(l words.Line) error {
	return words.ErrorAt(l.Col(0), "", `%q needs a "for" block: put this line between "for WHO" and "end"`, l.First())
}

// commandOrMisplaced parses a command step. If it is invalid and begins with a word of forKinds, the
// error says where that keyword belongs.
func (p *parser) commandOrMisplaced(l words.Line) (any, error) {
	misplaced := forKinds[l.First()] != nil && !p.declares(l.First()) && p.commandName(commandOf(l)) == ""
	action, err := p.command(p.joinUnits(l, ""))
	if err != nil && misplaced {
		return nil, needsForBlock(l)
	}
	return action, err
}

// firstPeerWithout returns the first of some peers whose spec lacks a property, or "".
func (p *parser) firstPeerWithout(peers []string, has func(*program.Spec) bool) string {
	for _, peer := range peers {
		if !has(p.suite.Program.Of(peer)) {
			return peer
		}
	}
	return ""
}

// peersInScope returns the peers that the current line is for. All peers of the suite must be
// known.
func (p *parser) peersInScope() []string {
	if p.scope.isForBlock() {
		return p.scope.peers
	}
	return p.Names.Peers
}

// checkSelected calls check once all lines are read, with the peers that the current line has
// selected. Peers that a later "lab add" starts are left out. It does nothing if the selection is
// known only at run time (variables or "others"), if a condition skips the line, or during the run.
func (p *parser) checkSelected(l words.Line, check func(peers []string) error) {
	who, addedSoFar := p.selected, p.suite.Added
	if who == nil || !who.Known() || who.V.Others || p.finished || p.skipped() {
		return
	}
	p.atEnd(l, func() error {
		later := phrase.Without(p.suite.Added, addedSoFar)
		return check(who.V.Of(phrase.Without(p.servers(), later)))
	})
}

// checkHasCommand reports an error if only some peers have a command, and the current line sends it
// to another one.
func (p *parser) checkHasCommand(l words.Line, name string) {
	has := func(s *program.Spec) bool { return s.Takes(name) }
	if has(p.suite.Program) && !p.Names.HasClients || !p.suite.Program.Any(has) {
		return
	}
	if l.No == 0 { // a workload or a rule has made up the line
		l = p.current
	}
	p.checkSelected(l, func(peers []string) error {
		peer := p.firstPeerWithout(peers, has)
		if peer == "" || p.reportedMissing[sourcePos{p.file, l.No}] { // the parser may try a command in several forms
			return nil
		}
		p.reportedMissing[sourcePos{p.file, l.No}] = true
		owners := slices.DeleteFunc(slices.Clone(p.Names.Peers), func(name string) bool { return !has(p.suite.Program.Of(name)) })
		return words.ErrorAt(l.Col(0), "", "%s has no command %q; it is defined only for %s", peer, name, phrase.JoinFirst(owners, 5, ", "))
	})
}
