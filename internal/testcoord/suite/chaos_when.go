package suite

import (
	"fmt"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/chaos"
	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/testcoord/expect"
	"peerlab.example/peerlab/internal/testcoord/words"
)

// The predicate in "lab chaos … when PREDICATE" can end in unquoted text, and options can follow
// it. This file decides where the predicate ends and the options begin.

// cutWhen separates "when PREDICATE" from the other words of the line.
//
// Unquoted text can end in words that look like an option, as in: answer x = look at alice.
// "every", "longest", "for", "at most N down" and "keeping RULE" are always read as options. "at
// WHO" and "recovery D" are options only if the line also has "at most N down" or "keeping RULE".
func (p *parser) cutWhen(l words.Line) (rest, when words.Line) {
	start := 0
	for start < len(l.Words) && !l.Is(start, "when") {
		_, n := chaosOptions.First(l.After(start))
		start += max(n, 1)
	}
	before, when := l.Cut(start)
	// Everything from likelyStart on looks like options. From certainStart on, there are only
	// options with a duration, which have two words each and cannot be text. In "when answer x =
	// look at alice for 5s", likelyStart is at "at", and certainStart at "for".
	likelyStart, certainStart := p.optionsStart(when), len(when.Words)
	for certainStart > likelyStart && isTimeOption(when, certainStart-2) {
		certainStart -= 2
	}
	rest = l
	rest.Words = slices.Concat(before.Words, when.Words[likelyStart:])
	_, given, _ := chaosOptions.Cut(rest, nil)
	hasLimit := given.Has(optMost) || given.Has(optKeeping)
	predicate := when.Part(0, likelyStart).After(1)
	if !hasLimit && len(bareText(predicate).Words) > 0 { // the doubtful words belong to the text
		rest.Words = slices.Concat(before.Words, when.Words[certainStart:])
		return rest, when.Part(0, certainStart)
	}
	return rest, when.Part(0, likelyStart)
}

// ambiguityNote returns a note if the text of a predicate has words that may be meant as an option,
// or "".
func ambiguityNote(predicate words.Line) string {
	text := bareText(predicate)
	for i := 1; i < len(text.Words); i++ {
		takesValue := text.Is(i, "at") || text.Is(i, "recovery") || text.Is(i, "keeping")
		if takesValue && i < len(text.Words)-1 || text.Is(i, chaos.Process) {
			return fmt.Sprintf(`%q is read as text; as an option, write it before "when"`, text.After(i).Shown().V)
		}
	}
	return ""
}

// optionsStart returns the index at which the options at the end of a line begin, or the length of
// the line if it has none. It strips one option at a time from the end.
func (p *parser) optionsStart(l words.Line) int {
	// A final "process" is an option if another option precedes it, or if the predicate has no
	// unquoted text that it could belong to. It is none directly after an operator, or if a peer
	// has that name.
	if n := len(l.Words) - 1; n > 2 && l.Is(n, chaos.Process) && !isComparing(l.Words[n-1]) && !p.isName(chaos.Process) {
		if start := p.optionsStart(l.Part(0, n)); start < n || len(bareText(l.After(1)).Words) == 0 {
			return start
		}
	}
	// The other options have two to four words.
	for length := 2; length <= 4 && length < len(l.Words); length++ {
		start := len(l.Words) - length
		followsOperator := isComparing(l.Words[start-1])
		if length == 2 && isTimeOption(l, start) || !followsOperator && p.isWholeOption(l.After(start)) {
			return p.optionsStart(l.Part(0, start))
		}
	}
	return len(l.Words)
}

// isTimeOption reports whether "every D", "longest D", "for D" or "between steps" begins at word i.
func isTimeOption(l words.Line, i int) bool {
	_, n := words.Options{optEvery, optLongest, optFor, optBetween}.First(l.After(i))
	return n > 0
}

// isWholeOption reports whether a line is one valid limit, or "at WHO" with known peers.
func (p *parser) isWholeOption(l words.Line) bool {
	o, n := chaosOptions.First(l)
	var err error
	switch o {
	case optMost, optKeeping:
		_, err = p.limits(words.GivenOptions{o: l.Part(0, n)})
	case optRecovery:
		_, err = l.Duration(1)
	case optAt:
		known := p.Names.Clone()
		known.Closed = true // reject unknown peers instead of declaring them
		_, err = known.Select(l.Part(1, n))
	default:
		return false
	}
	return err == nil && n == len(l.Words)
}

// bareText returns the unquoted text with which a predicate compares an answer, such as "leader" in
// "answer role = leader". It returns no words if the end of the value is unambiguous, as with
// quotes, slashes or a number.
func bareText(l words.Line) (none words.Line) {
	op := slices.IndexFunc(l.Words, isComparing)
	if op < 0 || op == len(l.Words)-1 || slices.Contains(expect.Names(), l.First()) {
		return none
	}
	first := l.Words[op+1].Raw[0]
	inQuotes := first == '"' || first == '\''
	inSlashes := first == '/' && l.Is(op, "~")
	comparesNumbers := strings.ContainsAny(l.Words[op].Text, "<>")
	if inQuotes || inSlashes || comparesNumbers {
		return none
	}
	return l.After(op + 1)
}

// isComparing reports whether a word is an operator or "~".
func isComparing(w command.Word) bool {
	return !w.Quoted && (w.Text == "~" || slices.Contains(words.Operators, w.Text))
}
