package expect

import (
	"cmp"
	"slices"
	"strings"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/measure"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/words"
)

const spreadUsage = "measure spread from publish to deliver per id within 5s"

// The words that may follow the events of a measure.
var (
	valueClauses    = []string{"by", "after"}
	durationClauses = []string{"per", "within", "at", "by", "after"}
)

// ReadDurations parses "measure NAME from EVENT to EVENT" with its clauses.
func ReadDurations(env *Env, l words.Line) (*Measure, error) {
	from := findWord(l, 2, "from")
	to := findWord(l, from+2, "to")
	end := findWord(l, to+2, durationClauses...)
	if from != 2 {
		return nil, words.Wrong(l.Col(min(2, len(l.Words))), "",
			`a measure has a name, and then "from", "of", "rate" or "graph": measure delay from sent to message`)
	}
	if to+1 >= end {
		return nil, words.Wrong(l.Col(from), "", "a duration needs two events: measure delay from sent to message")
	}
	m := &Measure{Name: l.Words[1].Text, Unit: record.Nanoseconds}
	var errFrom, errTo error
	m.From, errFrom = ReadEach(env, l.Part(from+1, to))
	m.To, errTo = ReadEach(env, l.Part(to+1, end))
	if err := cmp.Or(errFrom, errTo, m.readClauses(env, l.After(end), durationClauses)); err != nil {
		return nil, err
	}
	switch col := l.Col(len(l.Words)); {
	case m.Field != "" && m.Window == 0:
		return nil, words.Wrong(col, "", "say how long a key has to arrive: %s", spreadUsage)
	case m.Field == "" && (m.Window > 0 || m.Due != ""):
		return nil, words.Wrong(col, "", "name the field that both events share: %s", spreadUsage)
	}
	return m, nil
}

// ReadFieldValues parses "KIND [TEST…] FIELD" with its clauses, which follows "measure NAME of event".
func ReadFieldValues(env *Env, name string, l words.Line) (*Measure, error) {
	end := findWord(l, 2, valueClauses...)
	event := joinTests(l.Part(0, end))
	var fields []command.Word
	for i := len(event.Words) - 1; i > 0; i-- {
		if w := event.Words[i]; !hasOperator(w) {
			fields, event.Words = append(fields, w), slices.Delete(event.Words, i, i+1)
		}
	}
	if len(fields) != 1 {
		return nil, words.Wrong(l.Col(min(1, end)), "", "name an event and one of its fields: measure hops of event deliver hops")
	}
	m := &Measure{Name: name, Field: fields[0].Text}
	var err error
	m.From, err = ReadEach(env, event)
	return m, cmp.Or(err, m.From.checkFields(fields), m.readClauses(env, l.After(end), valueClauses))
}

// findWord returns the index of the first of some keywords from word i on, or the length of the line. It
// skips fields and values of tests, which may have the same names.
func findWord(l words.Line, i int, keywords ...string) int {
	for ; i < len(l.Words); i++ {
		inTest := beginsWithOperator(l, i+1) || slices.Contains(words.Operators, l.Words[i-1].Raw) || l.Is(i-1, "~")
		if !inTest && !l.Words[i].Quoted && slices.Contains(keywords, l.Words[i].Text) {
			return i
		}
	}
	return len(l.Words)
}

// readClauses parses clauses in any order.
func (m *Measure) readClauses(env *Env, l words.Line, allowed []string) error {
	var seen []string
	for len(l.Words) > 0 {
		word := l.First()
		switch {
		case !slices.Contains(allowed, word):
			return words.Wrong(l.Col(0), phrase.Nearest(word, allowed), "unexpected %q; this line can go on with %s", word, phrase.List(allowed))
		case slices.Contains(seen, word):
			return words.Wrong(l.Col(0), "", "%q is given twice", word)
		}
		value, rest := l.After(1).Cut(1)
		if word == "by" {
			value, rest = words.Who(l.After(1))
		}
		if err := m.readClause(env, word, value); err != nil {
			return err
		}
		seen, l = append(seen, word), rest
	}
	return nil
}

func (m *Measure) readClause(env *Env, word string, value words.Line) error {
	switch word {
	case "per":
		if m.Field = value.First(); m.Field == "" {
			return words.Wrong(value.Col(0), "", "a field is missing: %s", spreadUsage)
		}
		return cmp.Or(m.From.checkFields(value.Words), m.To.checkFields(value.Words))
	case "within":
		window, err := value.Duration(0)
		m.Window = window.V
		return err
	case "at":
		m.Due = measure.Due(value.First())
		return value.OneOf("where a key is due", []string{string(measure.AtOrigin), string(measure.AtOthers)})
	case "after":
		return m.WarmUp.read(value)
	}
	peers, err := env.Names.Select(value)
	if peers.V.Others || peers.V.Any > 0 {
		return words.Wrong(value.Col(0), "", "a measure covers the whole run, so it cannot use \"%s\"", value.First())
	}
	m.By, m.Except = peers.V.Names, peers.V.Except
	return err
}

// read parses a duration, or the title of a section.
func (w *WarmUp) read(l words.Line) error {
	if l.First() == "" {
		return words.Wrong(l.Col(0), "", `the warm-up is missing: after 30s, or after "the title of a section"`)
	}
	quoted := l.Words[0].Quoted && !strings.HasPrefix(l.Words[0].Raw, "$")
	if d, err := app.ParseDuration(l.First()); err == nil && !quoted {
		w.Length = d
	} else {
		w.Section = l.First()
	}
	return nil
}
