package command

import (
	"encoding/json"
	"slices"
	"strconv"
	"strings"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/valuetext"
)

// Variable is the value of a variable, in a console or a suite. It may hold the result of one
// command, for use as an argument of another.
type Variable struct {
	// Text is the value as the user has seen it.
	Text string
	// Exact is an unambiguous form of the value, or "" if Text is unambiguous. For example, two
	// bytes have the Text ff01, which could also be a string, and the Exact text bytes(hex:ff01).
	Exact string
}

func (v Variable) String() string { return v.Text }

// Literal returns the value as a Go string literal, for use in code. Bytes keep their true value.
func (v Variable) Literal() string {
	if v.Exact == "" {
		return strconv.Quote(v.Text)
	}
	return strconv.Quote(valuetext.Unescape(v.Exact))
}

// ExactText returns Exact, or else Text.
func (v Variable) ExactText() string {
	if v.Exact == "" {
		return v.Text
	}
	return v.Exact
}

// SetExact stores the word as it reads with the exact texts of its variables (see Variable.Exact).
// It does so only if the word is JSON or a single variable, because exact text has no meaning
// elsewhere.
func (w *Word) SetExact(text string, isVariable bool) {
	if text != w.Text && (isVariable || json.Valid([]byte(text))) {
		w.Exact = text
	}
}

// WithExactArguments returns the words of a command, and chooses for each argument between the two
// texts of its variables. A parameter gets the exact text if it asks for that form, or if the
// visible text has characters that a command line cannot carry. All others get the visible text.
func (t *Table) WithExactArguments(words []Word) []Word {
	if !slices.ContainsFunc(words, func(w Word) bool { return w.Exact != "" }) {
		return words
	}
	words = slices.Clone(words)
	spec, n := t.Find(words)
	if spec == nil {
		return words
	}
	args, _ := assignArguments(spec, words[n:])
	// a.words is a subslice of words, so the loop changes words in place.
	for _, a := range args {
		switch w := &a.words[0]; {
		case a.param == nil || a.flag:
		case a.param.Kind == app.Line:
			copy(a.words, t.WithExactArguments(a.words))
		case w.Exact == "":
		case a.param.Exact == valuetext.FormOf(w.Exact), valuetext.NeedsEscape(w.Text), strings.ContainsRune(w.Text, '\ufffd'):
			w.Text = w.Exact
		}
	}
	return words
}
