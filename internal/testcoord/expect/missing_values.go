package expect

import (
	"regexp"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/valuetext"
)

// This file decides which answers count as missing values: empty, null or incomplete ones. The code
// calls them void, and all others real. A check that passes on a void answer gets a warning, and
// fails in a strict suite.

// isVoid reports whether a text is empty or null, or shows only a part of its value.
func isVoid(text string) bool {
	return strings.TrimSpace(text) == "" || text == "null" || valuetext.Incomplete(text)
}

// lacksValue reports whether a text is void, unless the comparison explicitly asks for such a text.
func (t Comparison) lacksValue(got string) bool {
	switch {
	case !isVoid(got):
		return false
	case t.Op != "~":
		isEmptyList := got == "null" && t.Want == "[]" // Go encodes a nil slice as null
		return got != t.Want && !isEmptyList
	case got == "null":
		return !strings.Contains(t.Match.String(), "null")
	case valuetext.Incomplete(got):
		return !strings.Contains(t.Match.String(), "not shown") // how package valuetext marks a gap
	}
	return !t.Match.MatchString(got) || !spellsEmpty.MatchString(t.Match.String())
}

// spellsEmpty matches the patterns that ask for an empty answer: with ^$, ^\s*$ or an empty alternative.
// /^[a-z]*$/ merely allows one.
var spellsEmpty = regexp.MustCompile(`(^|[^[])\^(\\s\*)?\$|\(\||\|\)`)

// lacksValue reports whether the predicate is about a value, and the peer has no real one.
func (p *watchedPeer) lacksValue() bool {
	switch want := p.want.(type) {
	case polledPredicate:
		if p.answer == nil || !p.answer.hasValue {
			return true
		}
		// An unlisted counter reads as 0, but is no real value.
		return p.answer.Unlisted || p.answer.found.Void || comparabilityOf(p) == Unfit
	case Output:
		return !p.Ran || want.lacksValue(want.text(p)) || comparabilityOf(p) == Unfit
	case JSON:
		got, err := want.value(p)
		return err != nil || want.lacksValue(got) || comparabilityOf(p) == Unfit
	}
	return false
}

// IsVoid reports whether a predicate checks a value of the peer's last command, and that value is
// void or cannot be compared.
func IsVoid(p *record.Peer, want Predicate) bool {
	return (&watchedPeer{Peer: p, want: want}).lacksValue()
}

// ProvesAgreement reports whether the peer's answer to its last command has enough content that
// equal answers mean agreement. A void answer does not, nor does a struct whose fields are all
// hidden.
func ProvesAgreement(p *record.Peer) bool {
	s := Path{}.lastSample(p, record.Reply{}) // the whole answer; the reply is unused
	return !s.Void && s.Fit != Hidden
}

// IsReal reports whether the peer has given a real value, which the check could compare.
func (s Sample) IsReal() bool { return s.Presence == Answered && !s.Void && s.Fit != Unfit }

// Valueless returns the running peers that lack a real value now.
func (w *Watch) Valueless() (out []Sample) {
	for i := range w.peers {
		if p := w.peers[i]; w.LacksValue(i) {
			out = append(out, Sample{Peer: p.Name, Seen: p.want.seen(p)})
		}
	}
	return out
}

// LacksValue reports whether peer i is running, and lacks a real value now. For "within", only
// peers that satisfy the predicate count, because the timeout deals with the others.
func (w *Watch) LacksValue(i int) bool {
	p := w.peers[i]
	runs := p.Status.Up && p.Status.Wanted && !p.Status.Away && !p.Status.Frozen
	return runs && (p.satisfied || w.mustHoldThroughout()) && p.lacksValue()
}

// NoValueWarnings returns one warning for the peers that have given no real value, if there are any.
func NoValueWarnings(lacking []Sample) []record.Warning {
	if len(lacking) == 0 {
		return nil
	}
	seen := map[string]string{}
	for _, s := range lacking {
		seen[s.Peer] = s.Seen
	}
	warning := warningAt("there is no value at", seen)
	warning.Kind = record.Valueless
	return []record.Warning{warning.FailsStrict(NoValue)}
}

// NoteValueless adds a warning about peers that have no value at the end of a check, unless the
// check has failed anyway. The warning fails a strict suite. If an existing warning already names
// the same peers, that one is marked instead.
func NoteValueless(v *record.Verdict, lacking []Sample) {
	if len(lacking) == 0 || v.Result != record.CheckPassed && v.Result != record.Inconclusive {
		return
	}
	warning := NoValueWarnings(lacking)[0]
	for i, old := range v.Warnings {
		if old.Kind == record.Uncompared && slices.Equal(old.Peers, warning.Peers) {
			v.Warnings[i] = old.FailsStrict(NoValue)
			return
		}
	}
	v.Warnings = append(v.Warnings, warning)
}
