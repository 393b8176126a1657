package suite

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/testcoord/chaos"
	"peerlab.example/peerlab/internal/testcoord/expect"
	"peerlab.example/peerlab/internal/testcoord/fault"
	"peerlab.example/peerlab/internal/testcoord/rule"
	"peerlab.example/peerlab/internal/testcoord/words"
)

// Limits are "at most N down", "recovery D" and "keeping RULE", of chaos or of a block "faults".
type Limits struct {
	Most     words.Value[int]
	Recovery words.Value[time.Duration]
	Keeping  *words.Value[expect.Probe]
	// Spelled has these words as the suite spells them, or "".
	Spelled string

	counts, recovers bool // whether the line has Most and Recovery
}

// isLimit reports whether the rest of a line begins with a limit. "at most" may also name a peer.
func (p *parser) isLimit(l words.Line) bool {
	return l.Is(0, "recovery") || l.Is(0, "keeping") ||
		l.Is(0, "at") && l.Is(1, "most") && (l.Is(3, "down") || !p.declares("most"))
}

// limit parses the limit at the start of a line, and returns the rest.
func (p *parser) limit(a *Limits, l words.Line) (rest words.Line, err error) {
	n, twice := 2, false
	switch l.First() {
	case "recovery":
		twice, a.recovers = a.recovers, true
		a.Recovery, err = l.Duration(1)
	case "keeping":
		if len(l.Words) < 2 || l.Is(1, "for") {
			return l, words.Wrong(l.Col(1), "", "the name of a rule is missing: keeping one-ring")
		}
		var kept words.Value[expect.Probe]
		kept, err = p.namedRule(l.Part(1, 2))
		twice, a.Keeping = a.Keeping != nil, &kept
	default:
		n, twice, a.counts = 4, a.counts, true
		if a.Most, err = l.Int(2); err == nil && !l.Is(3, "down") {
			err = words.Wrong(l.Col(3), "", `after the number, write "down": at most 1 down`)
		}
	}
	if err != nil {
		return l, err
	}
	if twice {
		return l, words.Wrong(l.Col(0), "", "the line already has %q; leave out one of the two", l.Part(0, n/2).Text())
	}
	raw := phrase.Each(l.Words[:n], func(w command.Word) string { return w.Raw })
	a.Spelled = strings.TrimSpace(a.Spelled + " " + strings.Join(raw, " "))
	return l.After(n), nil
}

// complete returns an error if the limits have a part without a meaning.
func (a *Limits) complete(col int) error {
	if a.recovers && !a.counts && a.Keeping == nil {
		return words.Wrong(col, "", `"recovery" alone limits nothing; add "at most 1 down" or "keeping RULE"`)
	}
	return nil
}

// chaosAt parses "at WHO" at the start of a line, and returns the rest.
func (p *parser) chaosAt(a *Chaos, l words.Line) (rest words.Line, err error) {
	who, rest := words.Who(l.After(1))
	switch {
	case a.hasAt:
		return l, words.Wrong(l.Col(0), "", "the line already names its peers; write one list: at alice,bob")
	case len(who.Words) == 0 || who.Is(0, "for") || who.Is(0, "others"):
		return l, words.Wrong(l.Col(1), "", `after "at", write "once", "most N down", or peers: at alice,bob`)
	}
	a.hasAt = true
	p.atEnd(l, func() error { return p.enoughTargets(a, l.Col(1)) })
	a.At, err = p.Names.Select(who)
	p.selected = &a.At
	return rest, err
}

// allowsAFault returns an error if it is known before the run that the limits of chaos allow no fault.
func (p *parser) allowsAFault(a *Chaos, col int) error {
	harmless := func(k chaos.Kind) bool { return !k.TakesDown() }
	noneDown := a.Limits.counts && a.Limits.Most.Known() && a.Limits.Most.V == 0
	if noneDown && !slices.ContainsFunc(a.Kinds, harmless) {
		return words.Wrong(col, "", `"at most 0 down" allows no fault of these kinds; write "at most 1 down"`)
	}
	return nil
}

// enoughTargets returns an error if "at WHO" allows no fault. It needs all peers of the suite.
func (p *parser) enoughTargets(a *Chaos, col int) error {
	if err := p.enoughAt(a.At, "chaos", col); err != nil || !a.At.Known() || len(p.errs) > 0 {
		return err
	}
	if slices.Equal(a.Kinds, []chaos.Kind{chaos.Router}) && len(p.suite.routed(a.At.V.Of(p.Names.Peers))) == 0 {
		return words.Wrong(col, "", `"at" allows no fault, because none of these peers has a router`)
	}
	return nil
}

// enoughAt returns an error if "at WHO" leaves too few peers for a step. It needs all peers of the suite.
func (p *parser) enoughAt(at words.Value[words.Peers], step string, col int) error {
	if n := len(at.V.Of(p.Names.Peers)); at.Known() && len(p.errs) == 0 && n < max(1, at.V.Any) {
		return words.Wrong(col, "", `"at" leaves %s for %s; name more`, phrase.Counted(n, "peer"), step)
	}
	return nil
}

// targets returns the peers that "at WHO" means, or all if the line does not have it.
func (f *flow) targets(at words.Peers) []string {
	names := at.Of(f.coord.Present())
	if at.Any > 0 {
		return phrase.Only(names, f.shuffled(names)[:min(at.Any, len(names))])
	}
	return names
}

// limits returns the limits for the table of faults, or nil if the step has none.
func (f *flow) limits(a Limits, surveyor *rule.Surveyor) *fault.Limits {
	if a.Spelled == "" {
		return nil
	}
	text := fmt.Sprintf("%q (line %d)", a.Spelled, f.step.Line)
	if f.step.File != "" {
		text = fmt.Sprintf("%q (%s:%d)", a.Spelled, f.step.File, f.step.Line)
	}
	l := &fault.Limits{Text: text, Most: fault.AnyNumber, Recovery: a.Recovery.V}
	if a.counts {
		l.Most = a.Most.V
	}
	if a.Keeping != nil {
		vars := f.vars
		l.Keeping = func(ctx context.Context, names []string) (fault.Survey, error) {
			probes, err := f.coord.bindProbes(*a.Keeping, names, vars)
			if err != nil {
				return nil, err
			}
			return surveyor.Survey(ctx, names, probes), nil
		}
	}
	return l
}
