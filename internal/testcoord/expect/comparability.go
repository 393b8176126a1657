package expect

import (
	"cmp"
	"maps"
	"slices"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
)

// A test such as "> 100" is neither true nor false for the answer "250ms". This file tracks such
// answers, so that a check that could compare nothing is inconclusive instead of passing.

// Comparability says whether a test could compare an answer or an event.
type Comparability byte

// The values of Comparability.
const (
	Untried  Comparability = iota // there was no answer, or the test compares nothing
	Compared                      // the test is true or false
	// Near means that the value was compared, and equals the expected text except for an ending
	// that looks like a typo: the peer says "leader", and the suite says "leader, really".
	Near
	// Hidden means that peers must agree on the value, but it contains a struct with only
	// unexported fields. That is shown as {}, so it would agree with any other.
	Hidden
	// Lacking means that the value is missing, so the test is false, or that peers must agree on a
	// value that is empty.
	Lacking
	// Unfit means that the test is neither true nor false, because the value has another type or is
	// truncated.
	Unfit

	// absent means that a metric has no value, or a log line no level. Unlike Lacking, it makes a
	// pass inconclusive, unless some other answer or event is Compared or present.
	absent
	present // a log line has a level, but nothing else was compared
)

// comparabilityOf returns how well the predicate can compare the peer's current answer.
func comparabilityOf(p *watchedPeer) Comparability {
	if want, ok := p.want.(interface {
		fit(p *watchedPeer) Comparability
	}); ok {
		return want.fit(p)
	}
	return Untried
}

// ComparabilityLog records which answers or events of a check could be compared. The zero value is
// ready to use.
type ComparabilityLog struct {
	// compared is set once any value was compared, and present once any log line had a level.
	compared, present bool
	absent            string // describes the first answer or event that was absent
	// For each of these four outcomes, a map describes each peer's latest answer with that outcome.
	unfit, lacking, near, hidden map[string]string
}

// Add notes one answer or event. seen describes it.
func (c *ComparabilityLog) Add(peer string, fit Comparability, seen string) {
	if c.unfit == nil {
		c.unfit, c.lacking = map[string]string{}, map[string]string{}
		c.near, c.hidden = map[string]string{}, map[string]string{}
	}
	switch fit {
	case Untried:
	case present:
		c.present = true
	case absent:
		c.absent = cmp.Or(c.absent, peer+": "+seen)
	case Compared:
		c.compared = true
	case Near:
		c.compared, c.near[peer] = true, seen
	case Hidden:
		c.compared, c.hidden[peer] = true, seen
	case Lacking:
		c.lacking[peer] = seen
	case Unfit:
		c.unfit[peer] = seen
	}
}

// Amend adds warnings to a verdict about values that could not be compared. If no value at all
// could be compared, Unfit and absent values make a pass inconclusive. Lacking values only get a
// warning, and only if no peer had a value, because programs often omit those that do not apply.
func (c *ComparabilityLog) Amend(v *record.Verdict) {
	switch {
	case len(c.unfit) > 0:
		if !c.compared && (v.Result == record.CheckPassed || v.Result == record.Inconclusive) {
			details, warnings := v.Details, v.Warnings
			*v = record.InconclusiveVerdict("no value could be compared")
			v.Kind, v.Details, v.Warnings = Uncomparable, details, warnings
		}
		v.Warnings = append(v.Warnings, warningAt("values could not be compared at", c.unfit))
	case len(c.lacking) > 0 && !c.compared && v.Result == record.CheckPassed:
		v.Warnings = append(v.Warnings, warningAt("there was never a value to compare at", c.lacking))
	}
	if c.absent != "" && !c.present && !c.compared && v.Result == record.CheckPassed {
		*v = record.InconclusiveVerdict("there was never a value to compare at " + phrase.Clean(c.absent))
		v.Kind = Uncomparable
	}
	if len(c.near) > 0 && v.Result == record.CheckPassed {
		v.Warnings = append(v.Warnings, warningAt("the text matches only partially at", c.near))
	}
	if len(c.hidden) > 0 && v.Result == record.CheckPassed {
		warning := warningAt("unexported fields leave nothing to compare in {} at", c.hidden)
		warning.Text += "; export them, return that struct alone, or select the rest with a json path"
		v.Warnings = append(v.Warnings, warning.FailsStrict(NoValue))
	}
}

// warningAt returns a warning that names the peers in seen, and quotes the first peer's value as an
// example. what is the start of the sentence, and ends in "at".
func warningAt(what string, seen map[string]string) record.Warning {
	peers := slices.Sorted(maps.Keys(seen))
	example := phrase.Clean(seen[peers[0]])
	if len(peers) > 1 {
		example = peers[0] + ": " + example
	}
	return record.Uncompared.At(peers, "%s %s (%s)", what, joinNames(peers), example)
}
