package suite

import (
	"maps"
	"slices"
	"strings"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/testcoord/words"
)

// This file supports the interactive prompt, at which people type further lines of a running suite.
// It provides completion, and the shortcuts that only the prompt has.

// Vocabulary has the words that the next typed line can use. Callers must not change it.
type Vocabulary struct {
	Names    *words.Names
	Commands *command.Table
	// These lists are sorted. Rules are those of the suite and of its applications.
	Keywords, Variables, Rules []string
}

// Vocabulary returns the words of the suite, and of the lines that were typed since.
func (s *Suite) Vocabulary() Vocabulary {
	p := s.parser
	rules := slices.AppendSeq(slices.Collect(maps.Keys(p.rules)), maps.Keys(p.Table.Rules))
	slices.Sort(rules)
	return Vocabulary{
		Names: p.Names, Commands: p.Table,
		Keywords: firstWords(), Variables: slices.Sorted(maps.Keys(p.vars)), Rules: rules,
	}
}

// SetCommands replaces the built-in commands for later lines. versions has the command tables of
// the different builds that the peers now run. If two have the same command, the first wins, and
// the first also supplies the metrics. Rules and models stay, because they are code of this
// process.
func (s *Suite) SetCommands(versions []*command.Table) {
	p := s.parser
	if len(versions) == 1 && versions[0] == p.builtIn {
		return
	}
	var specs []app.Spec
	for i, version := range versions {
		for _, spec := range version.Specs() {
			if !slices.ContainsFunc(versions[:i], func(t *command.Table) bool { return t.Lookup(spec.Name) != nil }) {
				specs = append(specs, *spec)
			}
		}
	}
	all, _ := command.New(specs...) // the first also wins an alias
	old := p.builtIn
	all.Metrics = versions[0].Metrics
	all.Models, all.Rules, all.Moved = old.Models, old.Rules, old.Moved
	all.MemberCommands, all.MemberMetrics = old.MemberCommands, old.MemberMetrics
	fromSuite, _ := command.New(s.Program.Specs()...) // chooseKind has checked them
	table := mergeCommands(fromSuite, all)
	p.builtIn = all
	p.Table, p.Commands = table, table // for steps, and for predicates
}

// Accepts reports whether a line could be typed next.
func (s *Suite) Accepts(line string) bool {
	forget, err := s.ParseMore(line)
	forget()
	return err == nil
}

// Select returns the peers of a list such as "alice,left" or "all".
func (s *Suite) Select(list string) ([]string, error) {
	names := s.parser.Names.Clone()
	names.Closed = true // declare no new peers
	peers, err := names.Mentioned(list, 1)
	if slices.Contains(peers, "all") {
		return names.Peers, nil
	}
	return peers, err
}

// TakesPipe reports whether a "|" after this line would begin a pipe. That requires a peer command.
// If the command ends with free text, such as a chat message, the "|" is part of that text instead.
func (s *Suite) TakesPipe(line string) bool {
	l := words.Line{Src: line + " |"}
	if strings.Contains(line, "\n") || l.Split(nil) != nil || s.parser.keyword(l) != nil {
		return false
	}
	if l.Is(0, "!") || l.Is(0, "?") {
		l = l.After(1)
	}
	_, l = words.CutPeers(l)
	if l.Is(0, "within") {
		l = l.After(2)
	}
	freeTextAt, _, known := s.parser.Table.FindFreeText(l.Words)
	hasFreeText := freeTextAt != len(l.Words)
	return known && !hasFreeText
}

// WithLab adds the word "lab" to a typed line that begins with one of its actions, such as "kill
// bob". A peer, a group or a variable with the name of the action wins.
func (s *Suite) WithLab(line string) string {
	typed := strings.Fields(line)
	if len(typed) == 0 || labKinds[typed[0]] == nil {
		return line
	}
	if assigns := len(typed) > 1 && typed[1] == "="; assigns || s.parser.declares(typed[0]) {
		return line
	}
	return "lab " + line
}
