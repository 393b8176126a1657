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
	// Everything from word n on looks like options. From end on, there are only options with a
	// duration, which are certain.
	n, end := p.optionsStart(when), len(when.Words)
	for end > n && isTimeOption(when, end-2) {
		end -= 2
	}
	l.Words = slices.Concat(before.Words, when.Words[n:])
	_, given, _ := chaosOptions.Cut(l, nil)
	if !given.Has(optMost) && !given.Has(optKeeping) && len(bareText(when.Part(0, n).After(1)).Words) > 0 {
		n, l.Words = end, slices.Concat(before.Words, when.Words[end:])
	}
	return l, when.Part(0, n)
}

// ambiguityNote returns a note if the text of a predicate has words that may be meant as an option, or "".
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
	// unquoted text that it could belong to.
	if n := len(l.Words) - 1; n > 2 && l.Is(n, chaos.Process) && !isComparing(l.Words[n-1]) && !p.isName(chaos.Process) {
		if start := p.optionsStart(l.Part(0, n)); start < n || len(bareText(l.After(1)).Words) == 0 {
			return start
		}
	}
	for length := 2; length <= 4 && length < len(l.Words); length++ {
		n := len(l.Words) - length
		isValue := isComparing(l.Words[n-1])
		if length == 2 && isTimeOption(l, n) || !isValue && p.isWholeOption(l.After(n)) {
			return p.optionsStart(l.Part(0, n))
		}
	}
	return len(l.Words)
}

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
		known.Closed = true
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
	if first == '"' || first == '\'' || first == '/' && l.Is(op, "~") || strings.ContainsAny(l.Words[op].Text, "<>") {
		return none
	}
	return l.After(op + 1)
}

// isComparing reports whether a word is an operator or "~".
func isComparing(w command.Word) bool {
	return !w.Quoted && (w.Text == "~" || slices.Contains(words.Operators, w.Text))
}
