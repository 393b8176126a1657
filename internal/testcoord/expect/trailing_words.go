package expect

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/testcoord/words"
)

// Unquoted text extends to the end of its line. So in "output = done within 5s", the expected text
// is "done within 5s". This file finds such trailing words, which the author probably meant as
// syntax. The comments call them the tail of the text.

// likelihood says how likely it is that a tail was meant as syntax and not as text. A rule, which
// is a condition over several peers, has more keywords, so it treats likelyInRules as a mistake
// too. readComparison decides between an error and a note.
type likelihood int

const (
	noTail        likelihood = iota
	unlikely                 // "salt and pepper"
	likelyInRules            // "leader per term", but also "5 per second"
	likely                   // "leader or candidate", "done within 5s"
	certain                  // "a and output = b", "/done/ within 5s"
)

// trailingWords is the end of a line, from a word on.
type trailingWords struct {
	words.Line
	likelihood likelihood
	// advice says how to write what the words probably mean.
	advice string
}

// looksLikeSyntax reports whether the words resemble any syntax of a suite.
func (t trailingWords) looksLikeSyntax() bool { return t.likelihood != noTail }

// findTail returns the likeliest tail of the value after an operator.
func findTail(op string, value words.Line) trailingWords {
	found := wordTail(op, value)
	if end := semicolonTail(op, value); end.likelihood > found.likelihood {
		return end
	}
	return found
}

// semicolonTail returns a ";" at the end of a line as a tail. In a regular expression without
// slashes, it is text.
func semicolonTail(op string, l words.Line) trailingWords {
	if len(l.Words) == 0 {
		return trailingWords{}
	}
	last := l.Words[len(l.Words)-1]
	before, found := strings.CutSuffix(last.Raw, ";")
	text := strings.TrimRight(l.Text(), "; ")
	isWholeValue := before == "" && len(l.Words) == 1
	escaped := strings.HasSuffix(before, `\`)
	insideRegexp := op == "~" && !closesRegexp(text)
	if !found || isWholeValue || escaped || insideRegexp {
		return trailingWords{}
	}
	l.Words = []command.Word{{Text: ";", Raw: ";", Col: last.Col + len(before)}}
	return trailingWords{l, likely, "remove the semicolon"}
}

// closesRegexp reports whether a text ends like /RE/ or /RE/i.
func closesRegexp(text string) bool {
	return strings.HasSuffix(text, "/") || strings.HasSuffix(text, "/i")
}

// wordTail returns the likeliest tail that consists of whole words, unlike a final semicolon.
func wordTail(op string, value words.Line) (found trailingWords) {
	if len(value.Words) < 2 {
		return found
	}
	if first := value.Words[0].Raw; first == "~" || slices.Contains(words.Operators, first) {
		return trailingWords{value, likely, "only one operator is allowed per comparison"}
	}
	if op == "~" && strings.HasPrefix(value.Words[0].Raw, "/") {
		return afterSlashes(value)
	}
	for i := 1; i < len(value.Words); i++ {
		if t := trailingWordsAt(value, i); t.likelihood > found.likelihood {
			found = t
		}
	}
	first, second := value.Words[0], value.Words[1]
	// The value seems to end after its first word, as in `"done" now` or `3 and 4`.
	firstIsComplete := isQuoted(first) || isNumber(first.Text) && value.Is(1, "and")
	if found.likelihood < likely && !second.Quoted && firstIsComplete {
		return trailingWords{value.After(1), likely, cmp.Or(found.advice, oneValue)}
	}
	return found
}

// afterSlashes returns the tail of /RE/. What appears between the slashes is text.
func afterSlashes(value words.Line) trailingWords {
	for i, w := range value.Words[:len(value.Words)-1] {
		isOpeningSlash := i == 0 && len(w.Raw) <= len("/i") // a first word "/" or "/i" closes nothing
		closes := closesRegexp(w.Raw) && !isOpeningSlash
		switch t := trailingWordsAt(value, i+1); {
		case closes && t.looksLikeSyntax():
			t.likelihood = certain
			return t
		case closes && len(t.Words[0].Raw) > 1 && t.Words[0].Raw[0] == '/': // a second regexp, as in /a/ /b/
			return trailingWords{t.Line, likely, oneValue}
		}
	}
	return trailingWords{}
}

// These texts advise how to rewrite a line.
const (
	oneCondition = "only one condition is allowed per line; use separate lines"
	oneValue     = "only one value is allowed per comparison"
	timeFirst    = "the duration must follow the peers; example: expect alice within 5s …, or never 5s, or always 5s"
)

// trailingWordsAt classifies the words from index i on as a possible tail. The preceding words can make it
// more likely that the text has ended.
func trailingWordsAt(l words.Line, i int) trailingWords {
	t := trailingWords{Line: l.After(i)}
	if t.Words[0].Quoted {
		return t
	}
	word, next := strings.ToLower(t.First()), t.After(1)
	switch {
	case strings.HasPrefix(word, "//"), word == "/*":
		t.likelihood, t.advice = likely, "a comment begins with #"
	case slices.Contains([]string{"and", "or", "&&", "||"}, word) && len(next.Words) > 0:
		t.likelihood, t.advice = classifyConjunction(word, next)
	case isTime(word, next.First()):
		t.likelihood, t.advice = likely, timeFirst
		if first := l.Words[0]; i == 1 && (isNumber(first.Text) || isQuoted(first)) {
			t.likelihood = certain
		}
	case isCondition(t.Line):
		t.likelihood, t.advice = likely, oneCondition
	case word == "x" && isCount(next):
		t.likelihood, t.advice = likely, "\"x N\" is valid only after \"event\"; example: event message x 2"
	case word == "per" && len(next.Words) == 1:
		t.likelihood, t.advice = likelyInRules, `"per" is valid only in event rules; example: at most 1 of all event elected per term`
	case word == "as" && len(next.Words) == 1:
		t.likelihood = likelyInRules
		t.advice = `"as" is valid only in "expect RULE"; example: expect 1 of all answer role = leader as leader`
	case word == "at" && next.Is(0, "once"):
		t.likelihood, t.advice = likelyInRules, `"at once" is valid only for chaos without "when"; example: lab chaos at once for 30s`
	}
	return t
}

// isQuoted reports whether a word begins with a quote. Word.Quoted is also set for a variable.
func isQuoted(w command.Word) bool { return w.Quoted && w.Raw[0] != '$' }

// classifyConjunction rates a word such as "and" or "or" by the words after it, and returns advice.
func classifyConjunction(word string, next words.Line) (likelihood, string) {
	switch {
	case isCondition(next):
		return certain, oneCondition
	case word == "&&" || slices.ContainsFunc(next.Words, isComparison) || next.Is(0, "event"):
		return likely, oneCondition
	case word == "and":
		return unlikely, oneCondition
	}
	return likely, "use one line per condition, or allow several values with ~ /^(a|b)$/"
}

// isCondition reports whether words begin with a predicate, or compare a variable.
func isCondition(l words.Line) bool {
	_, builtIn := event.Kinds()[l.After(1).First()]
	switch {
	case l.Is(0, "event") && builtIn, l.Is(0, "agree") && l.Is(1, "on"):
		return true
	case l.Is(0, "members") && (l.Is(1, "include") || l.Is(1, "exclude")):
		return true
	case strings.HasPrefix(l.Words[0].Raw, "$"), l.Is(0, "output"):
		return beginsWithOperator(l, 1)
	}
	keyword := slices.Contains([]string{"answer", "event", "json", "members", "metric", "roster"}, l.Words[0].Raw)
	return keyword && !beginsWithOperator(l, 1) && slices.ContainsFunc(l.Words, isComparison)
}

// isComparison reports whether a word has an operator outside of quotes and variables.
func isComparison(w command.Word) bool { return !w.Quoted && strings.ContainsAny(w.Raw, "=~<>") }

// isTime reports whether two words are a timeout. In "waits for 3", the number counts something else.
func isTime(word, limit string) bool {
	_, err := app.ParseDuration(limit)
	return err == nil && (word == "within" || slices.Contains([]string{"for", "always", "never"}, word) && !isNumber(limit))
}

// isCount reports whether the words are "[OP] N".
func isCount(l words.Line) bool {
	_, err := readTimes(l)
	return err == nil
}

// asError returns the error for a tail that cannot be text.
func (t trailingWords) asError() error {
	return words.ErrorAt(t.Col(0), "", "unexpected %q; %s", t.First(), t.advice)
}

// warningText says that a tail is part of a text. quoted is the way to write that text.
func (t trailingWords) warningText(quoted string) string {
	return strconv.Quote(t.Shown().V) + " is read as text; " + t.advice + "; to match it literally, write " + quoted
}

// inQuotes returns a text as one word of a suite.
func inQuotes(text string) string {
	return `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(text) + `"`
}
