package words

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/lib/phrase"
)

// A suite has two sorts of variables. The value of a param is known while the file is parsed, and
// Split inserts it at once. A run-time variable, such as $SELF, gets its value only when its step
// runs. Split leaves a placeholder for it in the word's text and marks the word as Open. Bind later
// replaces the placeholders with the values.

// Line is one line of a file, or a part of it.
type Line struct {
	// No is the number of the line, from 1, and Src is its text.
	No  int
	Src string
	// Words are the words of this part of the line.
	Words []command.Word
	// Bound is set by Bind. It means that the line is being parsed again at run time.
	Bound bool
}

// Lines splits a file into lines. It removes a byte order mark and carriage returns.
func Lines(src []byte) []Line {
	var out []Line
	for i, text := range strings.Split(strings.TrimPrefix(string(src), "\ufeff"), "\n") {
		out = append(out, Line{No: i + 1, Src: strings.TrimSuffix(text, "\r")})
	}
	return out
}

// Split splits the line into words.
func (l *Line) Split(vars command.Lookup) error { return l.SplitWith(nil, vars) }

// SplitWith splits the line into words. syntax says which of them are Go code; in those, each
// variable becomes a string literal.
func (l *Line) SplitWith(syntax command.Syntax, vars command.Lookup) error {
	var err error
	l.Words, err = syntax.SplitScript(l.Src, vars)
	for i, w := range l.Words {
		if w.Code && vars != nil && err == nil {
			w.Text, err = expandCode(w, vars)
		}
		l.Words[i].Text, l.Words[i].Open = w.Text, strings.Contains(w.Text, openVar)
	}
	return err
}

// expandCode returns a word of Go code with each param replaced by a string literal. Run-time
// variables stay placeholders, which Bind quotes later.
func expandCode(w command.Word, vars command.Lookup) (string, error) {
	if at := strings.Index(w.Raw, openVar); at >= 0 {
		return "", ErrorAt(w.Col+at, "", "control character in the line")
	}
	return command.ExpandCode(w, func(name string) (string, error) {
		value, err := vars(name)
		// For a run-time variable, vars returns the placeholder, which must stay as it is.
		if value != Variable(name) {
			value = strconv.Quote(value)
		}
		return value, err
	})
}

// After returns the line without its first n words.
func (l Line) After(n int) Line { return l.Part(min(n, len(l.Words)), len(l.Words)) }

// Cut returns the first n words, or all if there are fewer, and the rest.
func (l Line) Cut(n int) (first, rest Line) { return l.Part(0, min(n, len(l.Words))), l.After(n) }

// Part returns the part of the line with the words i to j-1.
func (l Line) Part(i, j int) Line {
	l.Words = l.Words[i:j]
	return l
}

// Col returns the column of word i, or of the end of the line if there is no such word.
func (l Line) Col(i int) int {
	if i < len(l.Words) {
		return l.Words[i].Col
	}
	return len(strings.TrimRight(l.Src, " \t")) + 1
}

// Is reports whether word i equals text and has no quotes.
func (l Line) Is(i int, text string) bool {
	return i < len(l.Words) && l.Words[i].Text == text && !l.Words[i].Quoted
}

// First returns the text of the first word, or "".
func (l Line) First() string {
	if len(l.Words) == 0 {
		return ""
	}
	return l.Words[0].Text
}

// HasVariables reports whether the words have run-time variables. Their values are only known
// during the run.
func (l Line) HasVariables() bool {
	return slices.ContainsFunc(l.Words, func(w command.Word) bool { return w.Open })
}

// UsesPeer reports whether the words use a variable that differs between peers.
func (l Line) UsesPeer() bool {
	return slices.ContainsFunc(l.Words, func(w command.Word) bool {
		return strings.Contains(w.Text, Variable(Self)) || strings.Contains(w.Text, Variable(Index))
	})
}

// AtAnyPeer returns the line without the variables that differ between peers.
func (l Line) AtAnyPeer() Line {
	drop := strings.NewReplacer(Variable(Self), "", Variable(Index), "")
	l.Words = slices.Clone(l.Words)
	for i, w := range l.Words {
		l.Words[i].Text = drop.Replace(w.Text)
		l.Words[i].Open = strings.Contains(l.Words[i].Text, openVar)
	}
	return l
}

// Bind returns the line with the values of its variables.
func (l Line) Bind(vars Vars) (Line, error) {
	var err error
	l.Words, l.Bound = slices.Clone(l.Words), true
	for i, w := range l.Words {
		bound := &l.Words[i]
		bound.Open, bound.Bound = false, w.Open || w.Bound
		var errWord error
		if w.Code {
			bound.Text, errWord = expand(w.Text, vars, command.Variable.Literal)
		} else {
			bound.Text, errWord = Expand(w.Text, vars)
			// Also keep the unambiguous spelling of the values, such as bytes(hex:ff01) for ff01.
			// The second argument of SetExact says whether the whole word is one variable.
			exact, _ := expand(w.Text, vars, command.Variable.ExactText)
			bound.SetExact(exact, placeholder.FindString(w.Text) == w.Text)
		}
		err = cmp.Or(err, errWord)
	}
	return l, err
}

// Text returns the words with one space between them.
func (l Line) Text() string {
	return strings.Join(phrase.Each(l.Words, func(w command.Word) string { return w.Text }), " ")
}

// Unquoted returns the words without their quotes, with one space between them, and with ${NAME} in
// the place of each run-time variable.
func (l Line) Unquoted() string {
	return strings.NewReplacer(openVar, "${", closeVar, "}").Replace(l.Text())
}

// Command returns the words as a command line that a peer splits into the same words.
func (l Line) Command() string { return command.Join(l.Words) }

// spaced returns the words with the same spaces between them as in the file.
func (l Line) spaced() string {
	var b strings.Builder
	for i, w := range l.Words {
		if i > 0 {
			before := l.Words[i-1]
			b.WriteString(l.Src[before.Col-1+len(before.Raw) : w.Col-1])
		}
		b.WriteString(w.Text)
	}
	return b.String()
}

// Shown returns the words as typed, but with variables replaced.
func (l Line) Shown() Value[string] {
	if len(l.Words) == 0 {
		return Known("")
	}
	last := l.Words[len(l.Words)-1]
	typed := phrase.Clean(l.Src[l.Words[0].Col-1 : last.Col-1+len(last.Raw)])
	return Value[string]{V: typed, read: func(vars Vars) (string, error) {
		return os.Expand(typed, func(name string) string {
			value, err := vars(name)
			if err != nil {
				return "$" + name
			}
			return phrase.Clean(value.Text)
		}), nil
	}}
}

// Mistake describes a mistake in a line and its column. If a mistake is only found during the run,
// the step fails.
type Mistake = command.UsageError

// ErrorAt returns a Mistake at a column. hint is a suggested replacement, and may be empty.
func ErrorAt(col int, hint, format string, args ...any) error {
	return &Mistake{Col: col, Msg: fmt.Sprintf(format, args...), Hint: hint}
}
