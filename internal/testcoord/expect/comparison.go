package expect

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/lib/quantity"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/words"
	"peerlab.example/peerlab/internal/valuetext"
)

// This file compares a value with what a suite line expects. Expected text needs no quotes, and
// then runs to the end of the line. So words that were meant as syntax can become part of it by
// mistake, as "within 5s" does in "output = done within 5s". Such words are called a tail.

// Comparison is "OP VALUE" or "~ /RE/", for answers, JSON, fields of events, metrics, measures and variables.
type Comparison struct {
	Op   string
	Want string
	// Exact is set if Want is in quotes. It is then compared as text, so "1.0" does not equal 1.
	Exact bool
	// Match is used instead of Want if Op is "~".
	Match *regexp.Regexp
	// Doubt is a note for the failure message. It is set if Want seems to end in a tail.
	Doubt string

	// passesOnTypo is set if Want is unquoted and the check passes whenever the value differs from
	// it, as with "!=" or "never … =". A stray word in Want would then make the check pass.
	passesOnTypo bool
}

// Compare compares quantities by their values, and everything else as text. Texts have no order.
func (t Comparison) Compare(got string) (bool, error) {
	if t.Op == "~" {
		// WithoutEscapes turns binary data that is spelled bytes(pink) into pink. Do that unless
		// the pattern asks for the wrapper, or /^b/ would match it.
		if !strings.Contains(t.Match.String(), "bytes") {
			got = valuetext.WithoutEscapes(got)
		}
		return t.Match.MatchString(got), nil
	}
	if valuetext.Incomplete(got) {
		return false, fmt.Errorf("value %s is truncated; compare a single field", phrase.Shorten(got))
	}
	got, t.Want = valuetext.WithoutEscapes(got), valuetext.WithoutEscapes(t.Want)
	if t.passesOnTypo && !strings.HasSuffix(got, ";") { // a stray semicolon must not make the check pass
		t.Want = strings.TrimSuffix(t.Want, ";")
	}
	if order, ok := t.byValue(got); ok {
		return Compares(t.Op, order), nil
	}
	if t.isOrdering() {
		return false, fmt.Errorf("%s compares numbers or durations, not %q and %q", t.Op, phrase.Shorten(got), phrase.Shorten(t.Want))
	}
	isEmptyList := !t.Exact && got == "null" && t.Want == "[]" // Go encodes a nil slice as null
	equal := got == t.Want || isEmptyList
	return t.Op == "=" && equal || t.Op == "!=" && !equal, nil
}

// SpellingOf chooses which of a value's two texts to compare. Text is what users normally see, and
// Exact is an unambiguous spelling, such as leader(3) for leader. It returns Exact only if the
// check is written in that form.
func (t Comparison) SpellingOf(v command.Variable) string {
	var inExact bool
	if t.Op == "~" {
		inExact = strings.Contains(t.Match.String(), `\(`) && t.Match.MatchString(v.Exact)
	} else {
		inExact = valuetext.WithoutEscapes(v.Exact) == valuetext.WithoutEscapes(t.Want)
	}
	if inExact && v.Exact != "" {
		return v.Exact
	}
	return v.Text
}

// byValue compares two quantities. ok is false for texts, and for IDs such as 1_12 and 0e12.
func (t Comparison) byValue(got string) (order int, ok bool) {
	order, ok = quantity.Compare(got, t.Want)
	switch {
	case t.isOrdering():
		return order, ok
	// Quoted text, and IDs that only happen to parse as numbers, must be equal as text.
	case t.Exact, isID(t.Want), strings.Contains(got, "_"), isID(got) && strings.ContainsAny(got, "eEx"):
		return 0, false
	case !ok: // quantity.Compare may accept only the other order, as in 50% = 0.5
		return quantity.Compare(t.Want, got)
	}
	return order, true
}

// isID reports whether a text only happens to parse as a number, as 007, 0e12 and inf do.
func isID(text string) bool {
	if len(text) < 2 {
		return false
	}
	leadingZero := text[0] == '0' && strings.ContainsAny(text[1:2], "0123456789eEx")
	beginsWithLetter := text[0] > '9'
	return leadingZero || beginsWithLetter
}

// Holds reports whether got passes the comparison. It is false if got cannot be compared.
func (t Comparison) Holds(got string) bool {
	holds, _ := t.Compare(got)
	return holds
}

func (t Comparison) isOrdering() bool { return strings.ContainsAny(t.Op, "<>") }

// canCompare reports whether Compare can evaluate a text.
func (t Comparison) canCompare(got string) bool {
	_, err := t.Compare(got)
	return err == nil
}

// truncatedNote ends the description of an answer that was too long.
const truncatedNote = ", which was truncated at about 1 MiB"

// evaluate reports whether got passes the comparison, and whether it could be compared at all. cut
// says that got is truncated.
func (t Comparison) evaluate(got string, cut bool) (holds bool, fit Comparability) {
	if cut {
		return t.evaluateTruncated(got)
	}
	holds, err := t.Compare(got)
	if err != nil {
		return false, Unfit
	}
	return holds, t.comparabilityOfText(got)
}

// comparabilityOfText returns Near if Want looks like got with a typo: got is "leader", and Want is
// "leader, really" or "/leader/". The parser cannot recognize every such typo.
func (t Comparison) comparabilityOfText(got string) Comparability {
	end, begins := strings.CutPrefix(t.Want, got)
	hasStrayEnd := begins && strings.IndexAny(end, " ,;#") == 0
	if t.passesOnTypo && got != "" && (hasStrayEnd || t.Want == "/"+got+"/") {
		return Near
	}
	return Compared
}

// Warnings returns the warnings for a passed check of a variable: its value is empty or null, or
// matches only a part of Want.
func (t Comparison) Warnings(got string) []record.Warning {
	switch {
	case t.lacksValue(got):
		return []record.Warning{record.Valueless.At(nil, "it is %s, which is no value", record.Quoted(got)).FailsStrict(NoValue)}
	case t.comparabilityOfText(got) == Near:
		return []record.Warning{record.Uncompared.At(nil, "it is %s%s", record.Quoted(got), t.whyUncomparable(Near, false))}
	}
	return nil
}

// evaluateTruncated evaluates a text of which only the start is known. The start can prove a match
// or a difference, but not a mismatch of a regexp, or equality.
func (t Comparison) evaluateTruncated(got string) (holds bool, fit Comparability) {
	start := got[:max(0, strings.LastIndexByte(got, '\n'))] // the last line only says that the text was cut
	switch {
	case t.Op == "~":
		// A match that reaches the cut may depend on $ or \b.
		at := t.Match.FindStringIndex(start)
		if len(at) > 1 && (at[1] < len(start) || !strings.ContainsAny(t.Match.String(), `$\`)) {
			return true, Compared
		}
	case !t.isOrdering() && !strings.HasPrefix(t.Want, start):
		return t.Op == "!=", Compared
	}
	return false, Unfit
}

// whyUncomparable returns a clause that says why a text could not be compared, or "" if it could.
func (t Comparison) whyUncomparable(fit Comparability, cut bool) string {
	switch {
	case fit == Near:
		return ", but the suite specifies " + inQuotes(t.Want) + "; quote it to match the whole text"
	case fit != Unfit:
		return ""
	case cut:
		return truncatedNote
	}
	return fmt.Sprintf(", which %s cannot compare with %s", t.Op, t.Want)
}

// Seen returns the description of the compared text got, for a failure message. It appends Doubt,
// unless got really has the suspected tail.
func (t Comparison) Seen(description, got string) string {
	if t.Doubt == "" {
		return description
	}
	gotHasTail := t.Holds(got) // got matches Want, tail included
	if t.Op == "!=" {
		gotHasTail = !gotHasTail
	}
	if gotHasTail {
		return description
	}
	return description + "; " + t.Doubt
}

// ReadComparison parses "OP VALUE" or "~ /RE/". example appears in the error if OP is missing.
func (env *Env) ReadComparison(l words.Line, example string) (Comparison, error) {
	return env.readComparison(l, example, likely)
}

// readComparison parses a comparison, and looks for a tail. least is how likely a tail must be to
// be suspect. Such a tail becomes part of the expected text, so the real text never equals it. If
// that would make the check pass, or if the tail is certainly a mistake, the line is rejected.
// Otherwise, a failure mentions the tail.
func (env *Env) readComparison(l words.Line, example string, least likelihood) (t Comparison, err error) {
	value := l.After(1)
	if l.Is(0, "~") && len(l.Words) > 1 {
		t.Op = "~"
		t.Match, err = value.Regexp()
	} else if t.Op, err = l.Operator(example); err == nil {
		t.Want, t.Exact = value.Text(), slices.ContainsFunc(value.Words, hasQuotes)
		t.passesOnTypo = env.passesIfNoMatch(t.Op) && !slices.ContainsFunc(value.Words, func(w command.Word) bool { return w.Quoted })
	}
	tail := findTail(t.Op, value)
	isSuspect := tail.likelihood >= least
	switch {
	case !isSuspect && t.isOrdering() && !value.HasVariables() && !t.canCompare(t.Want):
		return t, words.ErrorAt(value.Col(0), "", "%s compares numbers, and %q is not a number", t.Op, t.Want)
	case t.Op == "" || !isSuspect:
		return t, err
	case t.isOrdering():
		return t, tail.asError()
	}
	t.Doubt = tail.warningText(t.Op + " " + inQuotes(value.Unquoted()))
	// A final semicolon may be real text, as in SQL. It is accepted here, because the run notices
	// an answer that differs only by it.
	mayBeText := t.passesOnTypo && tail.Is(0, ";") && !strings.HasSuffix(t.Want, " ;")
	if tail.likelihood == certain || env.passesIfNoMatch(t.Op) && !mayBeText {
		err = words.ErrorAt(tail.Col(0), "", "%s", t.Doubt)
	}
	return t, err
}

// passesIfNoMatch reports whether a check with this operator passes when the expected text matches
// nothing. That is so for "!=" in a plain line, and for the other operators in a negated line, such
// as one with "never".
func (env *Env) passesIfNoMatch(op string) bool { return env.negated != (op == "!=") }

// ReadBound parses "OP QUANTITY" for a metric or a measure. With run-time variables, only Op is set.
func ReadBound(l words.Line, example string) (t Comparison, err error) {
	l = l.JoinUnit(1)
	t.Op, err = l.Operator(example)
	want, errWant := words.Word(l, 1, "a number", func(text string) (string, error) { return text, nil })
	t.Want = want.V
	return t, cmp.Or(err, errWant, l.MustEndAt(2))
}

// quotes are the signs that can open a quote.
const quotes = `"'“”„‘’‚«»`

func hasQuotes(w command.Word) bool { return strings.IndexAny(w.Raw, quotes) == 0 }
