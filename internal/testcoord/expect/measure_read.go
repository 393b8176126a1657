package expect

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/lib/quantity"
	"peerlab.example/peerlab/internal/measure"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/words"
)

const spreadUsage = "measure spread from publish to deliver per id within 5s"

// The options that may follow the events of a measure.
var (
	// OptBy is also an option of a StepMeasure.
	OptBy     = words.Option{Form: "by WHO", Meaning: "keeps only the values of these peers"}
	optAfter  = words.Option{Form: "after D", Meaning: "skips a warm-up; D can also be the title of a section"}
	optPer    = words.Option{Form: "per FIELD", Meaning: "names the field that identifies a broadcast or lookup"}
	optWithin = words.Option{Form: "within D", Meaning: "sets the end events' deadline"}
	optDue    = words.Option{Form: "at origin|others", Meaning: "chooses round trips or one way"}

	valueOptions = words.Options{OptBy, optAfter}
	// DurationOptions are those of a measure between two events.
	DurationOptions = words.Options{optPer, optWithin, optDue, OptBy, optAfter}
)

// ReadDurations parses "measure NAME from EVENT to EVENT" with its options.
func ReadDurations(env *Env, l words.Line) (*Measure, error) {
	// These are indexes of words. Each +2 skips a keyword and the kind of event after it.
	from := findWord(l, 2, "from")
	to := findWord(l, from+2, "to")
	end := findWord(l, to+2, DurationOptions.Keywords()...)
	if from != 2 {
		return nil, words.ErrorAt(l.Col(min(2, len(l.Words))), "",
			`expected a measure name followed by "from", "of", "rate" or "graph"; example: measure delay from sent to message`)
	}
	if to+1 >= end {
		return nil, words.ErrorAt(l.Col(from), "", "expected a start and an end event; example: measure delay from sent to message")
	}
	m := &Measure{Kind: DurationMeasure, Name: l.Words[1].Text, Unit: record.Nanoseconds}
	var errFrom, errTo error
	m.From, errFrom = ReadEach(env, l.Part(from+1, to))
	m.To, errTo = ReadEach(env, l.Part(to+1, end))
	if err := cmp.Or(errFrom, errTo, m.readOptions(env, l.After(end), DurationOptions)); err != nil {
		return nil, err
	}
	switch {
	// readOptions stores "within" in Window. Without "per FIELD", it is the deadline of a duration.
	case m.Field == "":
		m.Within, m.Window = m.Window, 0
	case m.Window > 0: // "per FIELD within D" follows each value of that field, its key, to the peers
		m.Kind = SpreadMeasure
	default:
		return nil, words.ErrorAt(l.Col(len(l.Words)), "", "missing \"within\", the deadline for a key to arrive; example: %s", spreadUsage)
	}
	if m.ofMessages() && m.Due == measure.AtOrigin && m.Within == 0 { // only a deadline shows that a reply is lost
		return nil, words.ErrorAt(l.Col(len(l.Words)), "", `a round trip needs a deadline, such as "within 5s"`)
	}
	return m, nil
}

// ReadFieldValues parses "KIND [TEST…] FIELD" with its options, which follows "measure NAME of event".
func ReadFieldValues(env *Env, name string, l words.Line) (*Measure, error) {
	end := findWord(l, 2, valueOptions.Keywords()...)
	event := joinTests(l.Part(0, end))
	isField := func(w command.Word) bool { return !hasOperator(w) }
	// joinTests joins a number with the unit after it, as in "took>1 ms". If that leaves no field
	// name, the last word was the field, so undo that.
	if end > 2 && quantity.IsUnit(l.Words[end-1].Text) && !slices.ContainsFunc(event.Words[1:], isField) {
		event = joinTests(l.Part(0, end-1))
		event.Words = append(event.Words, l.Words[end-1])
	}
	var fields []command.Word
	for i := len(event.Words) - 1; i > 0; i-- {
		if w := event.Words[i]; isField(w) {
			fields, event.Words = append(fields, w), slices.Delete(event.Words, i, i+1)
		}
	}
	if len(fields) != 1 {
		return nil, words.ErrorAt(l.Col(min(1, end)), "", "expected an event and a field name; example: measure hops of event deliver hops")
	}
	m := &Measure{Kind: FieldMeasure, Name: name, Field: fields[0].Text}
	var err error
	m.From, err = ReadEach(env, event)
	return m, cmp.Or(err, m.From.checkFields(fields), m.readOptions(env, l.After(end), valueOptions))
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

func (m *Measure) readOptions(env *Env, l words.Line, options words.Options) error {
	given, err := options.Parse(l)
	var window words.Value[time.Duration]
	field := given[optPer].After(1)
	err = cmp.Or(err, given.Duration(optWithin, 1, &window), m.From.checkFields(field.Words), m.To.checkFields(field.Words))
	m.Field, m.Window, m.Due = cmp.Or(m.Field, field.First()), window.V, measure.Due(given[optDue].After(1).First())
	if given.Has(optAfter) {
		m.WarmUp.read(given[optAfter].After(1))
	}
	if err != nil || !given.Has(OptBy) {
		return err
	}
	who := given[OptBy].After(1)
	peers, err := env.Names.Select(who)
	if peers.V.Others || peers.V.Any > 0 {
		return words.ErrorAt(who.Col(0), "", "a measure covers the whole run, so it cannot use \"%s\"", who.First())
	}
	m.By, m.Except = peers.V.Names, peers.V.Except
	return err
}

// read parses a duration, or the title of a section.
func (w *WarmUp) read(l words.Line) {
	quoted := l.Words[0].Quoted && !strings.HasPrefix(l.Words[0].Raw, "$")
	if d, err := app.ParseDuration(l.First()); err == nil && !quoted {
		w.Length = d
	} else {
		w.Section = l.First()
	}
}
