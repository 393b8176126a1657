package suite

import (
	"fmt"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/testcoord/chaos"
	"peerlab.example/peerlab/internal/testcoord/expect"
	"peerlab.example/peerlab/internal/testcoord/words"
)

// predicateEnd returns the number of words of "when PREDICATE" at the start of a line. Options follow them.
//
// A text without quotes can end like an option: answer x = look at alice. "every", "longest", "for",
// "at most N down" and "keeping RULE" always end it. "at WHO" and "recovery D" do that only if the line has
// one of the last two.
func (p *parser) predicateEnd(a *Chaos, l words.Line) int {
	n := p.optionsStart(l)
	end := len(l.Words)
	for end > n && isTimeOption(l, end-2) {
		end -= 2
	}
	limited := a.Limits.counts || a.Limits.Keeping != nil
	for i := n; i < end; i++ {
		limited = limited || p.isLimit(l.After(i)) && !l.Is(i, "recovery")
	}
	if limited || len(bareText(l.Part(1, n)).Words) == 0 {
		return n
	}
	return end
}

// doubtAbout returns a note if the text of a predicate has words that may be meant as an option, or "".
func doubtAbout(predicate words.Line) string {
	text := bareText(predicate)
	for i := 1; i < len(text.Words); i++ {
		takesValue := text.Is(i, "at") || text.Is(i, "recovery") || text.Is(i, "keeping")
		if takesValue && i < len(text.Words)-1 || text.Is(i, chaos.Process) {
			return fmt.Sprintf(`%q is read as text; as an option, write it before "when"`, text.After(i).Shown().V)
		}
	}
	return ""
}

// misplacedProcess replaces the error of a predicate that ends with the option "process". In a valid
// predicate, that word is a value.
func misplacedProcess(predicate words.Line, err error) error {
	last := len(predicate.Words) - 1
	if err != nil && last > 1 && predicate.Is(last, chaos.Process) && !isComparing(predicate.Words[last-1]) {
		return words.Wrong(predicate.Col(last), "", `write "process" before "when"`)
	}
	return err
}

// optionsStart returns the number of words before those at the end of a line that look like options.
func (p *parser) optionsStart(l words.Line) int {
	for length := 2; length <= 4 && length < len(l.Words); length++ {
		n := len(l.Words) - length
		isValue := isComparing(l.Words[n-1])
		if length == 2 && isTimeOption(l, n) || !isValue && p.isWholeOption(l.After(n)) {
			return p.optionsStart(l.Part(0, n))
		}
	}
	return len(l.Words)
}

// isTimeOption reports whether word i is "every", "longest" or "for".
func isTimeOption(l words.Line, i int) bool {
	return slices.ContainsFunc(chaosOptions, func(word string) bool { return l.Is(i, word) })
}

// isWholeOption reports whether a line is one valid limit, or "at WHO" with known peers.
func (p *parser) isWholeOption(l words.Line) bool {
	if p.isLimit(l) {
		rest, err := p.limit(&Limits{}, l)
		return err == nil && len(rest.Words) == 0
	}
	who, rest := words.Who(l.After(1))
	known := p.Names.Clone()
	known.Closed = true
	_, err := known.Select(who)
	return l.Is(0, "at") && !l.Is(1, "once") && err == nil && len(rest.Words) == 0
}

// bareText returns the text with which a predicate compares an answer, unless it has quotes or slashes.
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
