package suite

import (
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/chaos"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/testcoord/program"
	"peerlab.example/peerlab/internal/testcoord/words"
)

// The names of the fault sets. A line that names no kinds gets the first.
const (
	usualKinds = "usual"
	cloudKinds = "cloud"
)

// nameableKinds returns all kinds that a line "lab chaos" can name.
func nameableKinds() []chaos.Kind { return slices.Concat(chaos.All, chaos.Composed, chaos.DiskKinds) }

// chaosKinds parses a list of kinds and sets, such as "cloud,disk !clock".
func (p *parser) chaosKinds(a *Chaos, l words.Line) error {
	start := l.Col(0)
	for ; len(l.Words) > 0; l = l.After(1) {
		if l.Words[0].Open { // it has a run-time variable
			return words.ErrorAt(l.Col(0), "", "fault kinds are resolved before the run, so the only variables allowed are params")
		}
		if _, err := l.Duration(0); err == nil {
			return words.ErrorAt(l.Col(0), "for "+l.First(), "missing keyword before the duration")
		}
		for word := range strings.FieldsFuncSeq(l.First(), func(r rune) bool { return r == ',' || r == ' ' }) {
			if err := p.chaosKind(a, word, l.Col(0)); err != nil {
				return err
			}
		}
	}
	return a.checkWithout(start)
}

// chaosKind parses one element of that list.
func (p *parser) chaosKind(a *Chaos, word string, col int) error {
	name, leftOut := strings.CutPrefix(word, "!")
	if name == "pause" { // as Maelstrom calls it
		name = string(chaos.Freeze)
	}
	names := kindNames(nameableKinds())
	if !leftOut {
		names = append(names, usualKinds, cloudKinds)
	}
	switch kind := chaos.Kind(name); {
	case name == "":
		return words.ErrorAt(col, "", `missing kind directly after "!"; example: lab chaos cloud !clock for 30s`)
	case !slices.Contains(names, name):
		hint := phrase.Nearest(name, slices.Concat(names, chaosOptions.Keywords()))
		return words.ErrorAt(col, hint, "unknown chaos kind %q; use %s", name, strings.Join(names, ", "))
	case leftOut:
		a.Without = append(a.Without, kind)
	case name == usualKinds:
		a.Usual = true
	case name == cloudKinds:
		a.Usual, a.Cloud = true, true
	case !slices.Contains(a.Kinds, kind):
		if err := p.needKind(col, kind); err != nil {
			return err
		}
		a.Kinds = append(a.Kinds, kind)
	}
	return nil
}

// faultSet returns the kinds of the set that the line uses, if it uses one.
func (a *Chaos) faultSet() []chaos.Kind {
	if a.Cloud {
		return chaos.Cloud
	}
	return chaos.Usual
}

// checkWithout rejects a "!KIND" that contradicts the line, or has no effect. a.Kinds must still
// have only the named kinds.
func (a *Chaos) checkWithout(col int) error {
	drawn := a.Kinds
	if a.Usual || a.Kinds == nil {
		drawn = slices.Concat(drawn, a.faultSet())
	}
	for _, k := range a.Kinds {
		if k.ExcludedBy(a.Without) {
			return words.ErrorAt(col, "", `the line names %q, but a "!" rules that kind out; remove one of them`, k)
		}
	}
	for _, k := range a.Without {
		if !slices.Contains(chaos.WithComposed(drawn), k) {
			return words.ErrorAt(col, "", `"!%s" has no effect, because this chaos does not have that kind; remove it`, k)
		}
	}
	return nil
}

// canInject reports whether the runner and the program allow a kind.
func (p *parser) canInject(k chaos.Kind) bool {
	lacksRouter := k == chaos.Router && len(p.suite.Routers) == 0
	return !lacksRouter && !slices.ContainsFunc(abilitiesFor(k), func(a Ability) bool { return p.whyUnable(a) != nil })
}

// possibleKinds returns those of the kinds that the line a gets without naming them.
func (p *parser) possibleKinds(a *Chaos, kinds []chaos.Kind) []chaos.Kind {
	spec := p.suite.Program
	return slices.DeleteFunc(slices.Clone(kinds), func(k chaos.Kind) bool {
		// Only its own code can stall a program with peerlab inside, and that may have no locks.
		mayLackLocks := k == chaos.Stall && spec.HasPeer()
		lacksClients := k == chaos.Hangup && !a.Cloud && !spec.HasClients()
		fixedAddresses := k == chaos.Move && spec.Gets(program.VarPeers)
		return mayLackLocks || lacksClients || fixedAddresses || k.ExcludedBy(a.Without) || !p.canInject(k)
	})
}

// InjectableKinds returns the kinds that chaos could inject in this suite if a line named them.
func (s *Suite) InjectableKinds() []chaos.Kind {
	return slices.DeleteFunc(nameableKinds(), func(k chaos.Kind) bool {
		return !s.parser.canInject(k) || s.parser.lacksPeersFor(k)
	})
}

// MoveHint says how to leave out the moves that chaos injects as part of a set of faults. It returns
// "" if the suite has none, because it moves no peer or asks for that by name.
func (s *Suite) MoveHint() string {
	for _, step := range s.Chaos {
		a, ok := step.Action.(*Chaos)
		if ok && !a.Skipped && slices.Contains(a.Kinds, chaos.Move) && !slices.Contains(a.Named, chaos.Move) {
			return `if your peers keep their addresses in production, add "!move" to "lab chaos"`
		}
	}
	return ""
}
