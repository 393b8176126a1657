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

	absent  // a metric has no value, or a log line no level; a check needs at least one
	present // a log line has a level, but nothing else was compared
)

// comparabilityOf reports whether the predicate can compare the peer's current answer.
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
func (f *ComparabilityLog) Add(peer string, fit Comparability, seen string) {
	if f.unfit == nil {
		f.unfit, f.lacking = map[string]string{}, map[string]string{}
		f.near, f.hidden = map[string]string{}, map[string]string{}
	}
	switch fit {
	case Untried:
	case present:
		f.present = true
	case absent:
		f.absent = cmp.Or(f.absent, peer+": "+seen)
	case Compared:
		f.compared = true
	case Near:
		f.compared, f.near[peer] = true, seen
	case Hidden:
		f.compared, f.hidden[peer] = true, seen
	case Lacking:
		f.lacking[peer] = seen
	case Unfit:
		f.unfit[peer] = seen
	}
}

// Amend adds warnings to a verdict about values that could not be compared. If no value at all
// could be compared, a pass becomes inconclusive. Programs often omit values that do not apply, so
// missing values get a warning only if no peer had one.
func (f *ComparabilityLog) Amend(v *record.Verdict) {
	switch {
	case len(f.unfit) > 0:
		if !f.compared && (v.Result == record.CheckPassed || v.Result == record.Inconclusive) {
			details, warnings := v.Details, v.Warnings
			*v = record.InconclusiveVerdict("no value could be compared")
			v.Kind, v.Details, v.Warnings = Uncomparable, details, warnings
		}
		v.Warnings = append(v.Warnings, warningAt("values could not be compared at", f.unfit))
	case len(f.lacking) > 0 && !f.compared && v.Result == record.CheckPassed:
		v.Warnings = append(v.Warnings, warningAt("there was never a value to compare at", f.lacking))
	}
	if f.absent != "" && !f.present && !f.compared && v.Result == record.CheckPassed {
		*v = record.InconclusiveVerdict("there was never a value to compare at " + phrase.Clean(f.absent))
		v.Kind = Uncomparable
	}
	if len(f.near) > 0 && v.Result == record.CheckPassed {
		v.Warnings = append(v.Warnings, warningAt("the text matches only partially at", f.near))
	}
	if len(f.hidden) > 0 && v.Result == record.CheckPassed {
		warning := warningAt("unexported fields leave nothing to compare in {} at", f.hidden)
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
