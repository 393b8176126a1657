package suite

import (
	"cmp"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/chaos"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/testcoord/program"
	"peerlab.example/peerlab/internal/testcoord/words"
)

// Change is a step that changes whether peers run: "lab stop WHO", "lab thaw WHO" or "lab restart
// WHO [as NAME]". A kill, a freeze and a stop with "for D" are Faults instead, unless the verb is
// in a run-time variable.
type Change struct {
	Verb  words.Value[string]
	AsNew bool
	// Version is the program that the peers run from now on, or "".
	Version string
	// Moves is set for "lab move", which is a restart at another address. To is the peer whose
	// former address is taken over, or "" for a fresh address.
	Moves bool
	To    words.Value[string]
}

// changeVerbs are the verbs of Change.
var changeVerbs = []string{"freeze", "kill", "restart", "stop", "thaw"}

func init() {
	add := func(verb string, needs Ability, line, meaning string) {
		labKinds[verb] = &lineKind{needs: needs, args: 1, example: "lab " + verb + " alice",
			parse: (*parser).change, table: "lab", rows: []docRow{{line, meaning}}}
	}
	add("kill", CanKill, "lab kill WHO [OPTIONS]",
		"kills a peer without warning: by SIGKILL, or by [power loss](faults.md#kills) in a simulation")
	labKinds["kill"].options = killOptions
	add("stop", "", "lab stop WHO [for D]", "shuts a peer down gracefully")
	add("restart", CanRestart, "lab restart WHO [as new]",
		"stops a peer if it is running, and starts it again; `as new` erases its member list and its files")
	restart := labKinds["restart"]
	restart.rows = append(restart.rows,
		docRow{"lab restart WHO as NAME", "restarts it with [another program](servers.md#upgrades), and keeps its files"})
	add("freeze", CanFreeze, "lab freeze WHO [for D]", "pauses a peer's process (SIGSTOP) with all its connections open")
	add("thaw", CanFreeze, "lab thaw WHO", "resumes it")
}

// change parses "VERB WHO", "kill WHO HOW" and "restart WHO as NAME". The verb may be a variable.
func (p *parser) change(l words.Line) (any, error) {
	p.step.traits |= UsesPeers
	if n := len(l.Words); l.Is(0, "restart") && n > 3 && l.Is(n-2, "as") {
		who, name := l.Part(1, n-2), l.After(n-1)
		return p.restartAs(who, name)
	}
	if l.Is(0, "kill") {
		return p.kill(l)
	}
	if l.Is(0, "freeze") || l.Is(0, "stop") {
		rest, length, err := p.cutFor(l.After(1))
		if hasFor := length != nil || err != nil; hasFor || l.Is(0, "freeze") {
			f := chaos.Fault{Kind: chaos.Kind(l.First())}
			return &Fault{words.Known(f), length}, cmp.Or(err, p.parseLabPeers(rest), p.needKind(l.Col(0), f.Kind))
		}
	}
	verb, err := words.Read(l.Part(0, 1), func(l words.Line) (string, error) {
		return l.First(), l.OneOf("an action allowed in a variable", changeVerbs)
	})
	if err != nil {
		return nil, err
	}
	return &Change{Verb: verb}, p.parseLabPeers(l.After(1))
}

// restartAs parses the peers of a restart, and the word after "as".
func (p *parser) restartAs(who, as words.Line) (any, error) {
	a, name := &Change{Verb: words.Known("restart")}, as.First()
	if err := p.parseLabPeers(who); err != nil || as.Is(0, "new") { // after an error, the flags do not matter
		a.AsNew, p.suite.Renews = true, true
		return a, err
	}
	has := func(s *program.Spec) bool { return s.Version(name) != nil }
	if !p.suite.Program.Any(has) {
		known := []string{"new"}
		for _, s := range p.suite.Program.All() {
			known = append(known, phrase.Each(s.Versions, func(v program.Version) string { return v.Name })...)
		}
		return nil, words.ErrorAt(as.Col(0), phrase.Nearest(name, known),
			`expected "new" or a program name after "as"; declare programs in the header, as in: program v2 = ./server-v2`)
	}
	p.checkSelected(as, func(peers []string) error {
		if peer := p.firstPeerWithout(peers, has); peer != "" {
			return words.ErrorAt(as.Col(0), "", "%s has no program %q", peer, name)
		}
		if inheriting := p.suite.PeersInheriting(peers, name); len(inheriting) > 0 && len(peers) > 1 {
			p.note(as, `%s also replaces the program that a "for" block gives %s`, name, phrase.JoinFirst(inheriting, 5, ", "))
		}
		return nil
	})
	a.Version = name
	return a, nil
}

// kill parses "kill WHO", and the words that may follow.
func (p *parser) kill(l words.Line) (any, error) {
	// If only one word follows "kill", it is the peer, even if an option has that name.
	who, given, err := killOptions.Cut(l.After(1), func(word string) bool { return len(l.Words) == 2 || p.isName(word) })
	if err != nil {
		return nil, err
	}
	f := chaos.Fault{Kind: chaos.Kill}
	f.Process, f.Torn, f.Silent = given.Has(optProcess), given.Has(optTorn), given.Has(optSilent)
	if f.Process && (f.Torn || f.Silent) {
		return nil, words.ErrorAt(given[optProcess].Col(0), "",
			`"process" cannot be combined with "torn" or "silent", which crash the whole machine; remove one of them`)
	}
	if into := given[optInto]; given.Has(optInto) {
		after, err := into.Duration(0)
		if err != nil || !after.Known() {
			return nil, words.ErrorAt(into.Col(0), "",
				`expected a fixed positive duration before "into"; example: lab kill alice 20ms into start`)
		}
		f.Interruption = chaos.Interruption{Into: chaos.Phase(into.Words[2].Text), After: after.V} // D into PHASE
	}
	f.Writing = given.Has(optWriting)
	if f.Writing && f.Into == "" {
		return nil, words.ErrorAt(given[optWriting].Col(0), "",
			`"writing" needs "into start" or "into stop"; example: lab kill alice 20ms into start writing`)
	}
	length, err := lengthOf(given)
	needs := map[words.Option]Ability{optTorn: CanTear, optSilent: CanSilence,
		optInto: CanRestart, optFor: CanRestart, optWriting: CanStall}
	for _, o := range killOptions {
		if given.Has(o) {
			err = cmp.Or(err, p.need(given[o].Col(0), needs[o], forStep))
		}
	}
	p.suite.CutsPower = p.suite.CutsPower || !f.Process
	p.suite.Silences = p.suite.Silences || f.Silent && !p.skipped() // skipped by a condition such as [sim]
	return &Fault{words.Known(f), length}, cmp.Or(p.parseLabPeers(who), err)
}

// isName reports whether a word names a peer or a group. Without a "peers" line, the first use of a
// name declares it, so isName also looks ahead at the remaining lines.
func (p *parser) isName(word string) bool {
	usesAsPeer := func(l words.Line) bool {
		l = p.peek(l)
		if l.Is(0, "expect") || l.Is(0, "retry") || l.Is(0, "!") || l.Is(0, "?") {
			l = l.After(1)
		}
		// Any word of a "group" line or of most "lab" lines may be a peer. In other lines, only the
		// leading words count.
		labListsPeers := l.Is(0, "lab") && !l.Is(1, "kill") && !l.Is(1, "stall") && !l.Is(1, "chaos")
		if !l.Is(0, "group") && !labListsPeers {
			l, _ = words.CutPeers(l)
		}
		return slices.Contains(strings.Fields(strings.ReplaceAll(l.Text(), ",", " ")), word)
	}
	return p.declares(word) || !p.Names.Closed && slices.ContainsFunc(p.lines, usesAsPeer)
}

// parseLabPeers parses the peers of a "lab" step.
func (p *parser) parseLabPeers(l words.Line) error {
	for i := range l.Words {
		if l.Is(i, "as") {
			return words.ErrorAt(l.Col(i), "", `"as" is valid only in "lab restart WHO as NAME"`)
		}
	}
	return p.parseStepPeers(l)
}
