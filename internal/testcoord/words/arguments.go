package words

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/lib/quantity"
)

// This file parses single arguments of a suite line, such as a number or a duration. An argument
// may contain a run-time variable, whose value is known only when its step runs; such a word has
// Open set. So most parsers return a Value, which parses the word again at that time.

// Word parses word i. If there is no such word, the error says what is missing, such as "a number".
func Word[T any](l Line, i int, missing string, parse func(text string) (T, error)) (Value[T], error) {
	if i >= len(l.Words) {
		return Value[T]{}, ErrorAt(l.Col(i), "", "%s is missing", missing)
	}
	return Read(l.Part(i, i+1), func(l Line) (T, error) {
		v, err := parse(l.First())
		if err != nil {
			err = ErrorAt(l.Col(0), "", "%s", err)
		}
		return v, err
	})
}

// Duration parses word i as a duration of at least 1 ns.
func (l Line) Duration(i int) (Value[time.Duration], error) { return l.DurationFrom(i, 1) }

// DurationFrom parses word i as a duration of least or more.
func (l Line) DurationFrom(i int, least time.Duration) (Value[time.Duration], error) {
	if i < len(l.Words) && l.Part(i, i+1).UsesPeer() {
		return Value[time.Duration]{}, ErrorAt(l.Col(i), "", "$SELF and $I do not work in a duration, which is the same for all peers")
	}
	return Word(l, i, "a duration such as 300ms, 1.5s or 2m", func(text string) (time.Duration, error) {
		d, err := app.ParseDuration(text)
		if err == nil && d == 0 && least > 0 {
			err = errors.New("the duration must be positive")
		} else if err == nil && d < least {
			err = fmt.Errorf("this duration must be at least %s", least)
		}
		return d, err
	})
}

// Int parses word i as a whole number of 0 or more.
func (l Line) Int(i int) (Value[int], error) {
	return Word(l, i, "a number", func(text string) (int, error) {
		n, err := strconv.Atoi(text)
		if err != nil || n < 0 {
			return 0, fmt.Errorf("%q is not a whole number", text)
		}
		return n, nil
	})
}

// JoinUnit makes one word of a number at i and the unit after it, as in 500 ms.
func (l Line) JoinUnit(i int) Line {
	if i+1 >= len(l.Words) || l.Words[i+1].Quoted || !quantity.IsUnit(l.Words[i+1].Text) {
		return l
	}
	w, unit := l.Words[i], l.Words[i+1]
	if q, ok := quantity.Parse(w.Text); ok && q.Kind == quantity.Number || w.Open {
		w.Text, w.Raw = w.Text+" "+unit.Text, l.Src[w.Col-1:unit.Col-1]+unit.Raw
		l.Words = slices.Concat(l.Words[:i], []command.Word{w}, l.Words[i+2:])
	}
	return l
}

// All returns all words as one text.
func (l Line) All() Value[string] {
	v, _ := Read(l, func(l Line) (string, error) { return l.Text(), nil })
	return v
}

// Variable returns the first word as the value of a variable. It keeps the word's Exact text, which
// is the unambiguous spelling of a value: bytes(hex:ff01) for what is shown as ff01.
func (l Line) Variable() Value[command.Variable] {
	v, _ := Read(l, func(l Line) (command.Variable, error) {
		return command.Variable{Text: l.First(), Exact: l.Words[0].Exact}, nil
	})
	return v
}

// Regexp parses all words as /RE/ or RE. It returns nil if they have run-time variables.
func (l Line) Regexp() (*regexp.Regexp, error) {
	if l.HasVariables() {
		return nil, nil
	}
	re, err := ParseRegexp(l.spaced())
	if err != nil {
		return nil, ErrorAt(l.Col(0), "", "%s", err)
	}
	return re, nil
}

// ParseRegexp parses /RE/ or RE. /RE/i ignores case, as in other languages.
func ParseRegexp(text string) (*regexp.Regexp, error) {
	if len(text) > 3 && strings.HasPrefix(text, "/") && strings.HasSuffix(text, "/i") {
		return regexp.Compile("(?i)" + text[1:len(text)-2])
	}
	if len(text) >= 2 && strings.HasPrefix(text, "/") && strings.HasSuffix(text, "/") {
		text = text[1 : len(text)-1]
	}
	return regexp.Compile(text)
}

// Operators are the operators for comparing numbers and texts.
var Operators = []string{"=", "!=", ">=", "<=", ">", "<"}

// Operator parses the first word as an operator. example appears in the error.
func (l Line) Operator(example string) (string, error) {
	if len(l.Words) == 0 || l.Words[0].Quoted || !slices.Contains(Operators, l.First()) {
		return "", ErrorAt(l.Col(0), phrase.Nearest(l.First(), Operators), "expected an operator surrounded by spaces; example: %s (or %s)", example, strings.Join(Operators[1:], ", "))
	}
	return l.First(), nil
}

// OneOf returns an error unless the first word is one of these values. The parameter
// what describes them in the error, such as "a predicate".
func (l Line) OneOf(what string, values []string) error {
	if len(l.Words) > 0 && slices.Contains(values, l.First()) {
		return nil
	}
	if len(l.Words) == 0 {
		return ErrorAt(l.Col(0), "", "%s is missing: use one of %s", what, strings.Join(values, ", "))
	}
	got := l.First()
	if l.Words[0].Open {
		got = l.Words[0].Raw
	}
	return ErrorAt(l.Col(0), phrase.Nearest(got, values), "%q is not %s: use one of %s", got, what, strings.Join(values, ", "))
}

// MustEndAt returns an error if the line has more than i words.
func (l Line) MustEndAt(i int) error {
	if i < len(l.Words) {
		return ErrorAt(l.Col(i), "", "unexpected %q", strings.TrimSpace(l.Words[i].Raw))
	}
	return nil
}
