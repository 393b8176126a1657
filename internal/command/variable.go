package command

import (
	"encoding/json"
	"slices"
	"strconv"
	"strings"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/valuetext"
)

// Variable is the value of a variable, in a console or a suite.
type Variable struct {
	Text string
	// Exact is set if Text shows a result ambiguously, as ff01 does for two bytes. See package valuetext.
	Exact string
}

func (v Variable) String() string { return v.Text }

// Literal returns the exact value as a string of Go.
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

// WithExactArguments returns a command in which each argument has its exact text, if its parameter
// needs that. All other parameters get the text that the user has seen, unless a line cannot carry it.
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
	for _, a := range args { // their words are parts of words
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
