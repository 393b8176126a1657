package expect

import (
	"cmp"
	"slices"
	"strings"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/testcoord/words"
)

// This file parses what a rule evaluates at each peer. That is either a condition, such as "answer
// role = leader" in "at most 1 of all answer role = leader", or the value after "agree on". Either
// may begin with a keyword or with one of the peers' commands, and the two can have the same name.

// ProbeReader parses probes.
type ProbeReader struct {
	*Env
	// Check returns an error if the words are not a command of the peers.
	Check func(words.Line) error
}

// Condition parses "PREDICATE", "event … per FIELD" or "[answer] COMMAND … [json PATH] OP VALUE".
func (r ProbeReader) Condition(l words.Line) (Probe, error) {
	if len(l.Words) == 0 || slices.Contains(Names(), l.First()) && !l.Words[0].Quoted {
		// If it does not parse as a predicate, it may be a command with the same name.
		if probe, err := r.predicate(l); err == nil || !r.beginsCommand(l) {
			return probe, err
		}
	}
	if err := r.checkSpelling(l); err != nil {
		return Probe{}, err
	}
	at := slices.IndexFunc(l.Words, func(w command.Word) bool {
		return !w.Quoted && (w.Text == "~" || slices.Contains(words.Operators, w.Text))
	})
	if at < 0 || at == len(l.Words)-1 {
		return Probe{}, words.ErrorAt(l.Col(len(l.Words)), "",
			"expected a predicate (%s) or a comparison; example: answer role = leader", strings.Join(Names(), ", "))
	}
	test, err := r.readComparison(l.After(at), "answer role = leader", likelyInRules)
	question, path, errAnswer := r.answer(l.Part(0, at))
	return answerProbe(question, &test, path), cmp.Or(errAnswer, err, checkColumn(path, test, l.After(at+1)))
}

func (r ProbeReader) predicate(l words.Line) (Probe, error) {
	if l.Is(0, "event") {
		return r.events(l.After(1), false)
	}
	want, err := Read(r.Env, l)
	return probeOf(want), err
}

// Value parses what follows "agree on".
func (r ProbeReader) Value(l words.Line) (Probe, error) {
	canCheckMembers := r.Uncheckable["members"] == ""
	switch {
	case len(l.Words) == 0:
		return Probe{}, words.ErrorAt(l.Col(0), "", "missing command, metric or event; example: agree on member count")
	case l.Is(0, "members") && len(l.Words) == 1 && canCheckMembers:
		return Probe{Basis: State, Flush: flush, evaluate: aliveMembers}, nil
	// A command takes precedence over the keywords below, and is parsed after the switch.
	case r.beginsCommand(l):
	case l.Is(0, "event"):
		return r.events(l.After(1), true)
	case l.Is(0, "metric"):
		m, err := r.Metric(l.After(1), "agree on metric members{state=alive}")
		return m.probe(), cmp.Or(err, l.MustEndAt(2))
	case l.Is(0, "output"), l.Is(0, "json"):
		rest, path, err := cutPath(l)
		return Probe{Basis: Answer, evaluate: path.lastSample}, cmp.Or(err, rest.MustEndAt(0))
	}
	question, path, err := r.answer(l)
	return answerProbe(question, nil, path), cmp.Or(r.checkSpelling(l), r.checkArguments(l), err)
}

// Answer parses "COMMAND … [json PATH]".
func (r ProbeReader) Answer(l words.Line) (Probe, error) {
	question, path, err := r.answer(l)
	return answerProbe(question, nil, path), err
}

// checkArguments returns an error if the command after "agree on" ends with words that are no arguments.
// Many commands would take them, and all peers would agree on a useless answer.
func (r ProbeReader) checkArguments(l words.Line) error {
	_, nameLength := r.Commands.Find(l.Words)
	for i := 1; i < len(l.Words); i++ {
		tail, next := trailingWordsAt(l, i), l.After(i+1) // tail has the words from i on
		secondCommand, _ := r.Commands.Find(next.Words)
		// Right after the command's name, its first argument or a selector, an operator or "//" is
		// a mistake. Later on it may be an argument, as in an SQL query.
		early := i <= nameLength+1 || l.Is(i-1, "output") || l.Is(i-2, "json")
		isTimeout := tail.advice == timeFirst                                             // "get k within 5s"
		isComment := early && tail.Is(0, "//")                                            // "get k // why"
		isClause := tail.looksLikeSyntax() && (tail.Is(0, "per") || secondCommand != nil) // "get a and get b"
		isOperator := l.Is(i, "~") || slices.Contains(words.Operators, l.Words[i].Raw)
		switch {
		case tail.likelihood == certain, isTimeout, isComment, isClause:
			return words.ErrorAt(tail.Col(0), "", "%s", tail.warningText("the command in quotes"))
		case early && isOperator && len(next.Words) == 1:
			return words.ErrorAt(tail.Col(0), "", "\"agree on\" takes no comparison; write: expect at least 2 of all %s",
				l.Shown().V)
		}
	}
	return nil
}

// beginsCommand reports whether the name of a command begins with the first word.
func (r ProbeReader) beginsCommand(l words.Line) bool {
	return slices.ContainsFunc(r.Commands.Specs(), func(s *app.Spec) bool {
		first, _, _ := strings.Cut(s.Name, " ")
		return first == l.First()
	})
}

// checkSpelling returns an error if the first word is probably meant as a predicate.
func (r ProbeReader) checkSpelling(l words.Line) error {
	spec, _ := r.Commands.Find(l.Words)
	unknown := spec == nil && !r.beginsCommand(l) && r.Check(l) != nil
	plural := l.Is(0, "metrics") && len(r.Commands.Metrics) > 0 // a typo for the predicate "metric"
	if plural || unknown && phrase.Nearest(l.First(), Names()) != "" {
		return l.OneOf("a predicate", Names())
	}
	return nil
}

// answer parses "[answer] COMMAND … [output|json PATH]". The command may be in quotes.
func (r ProbeReader) answer(l words.Line) (question string, path Path, err error) {
	if (l.Is(0, "answer") || l.Is(0, "result") || l.Is(0, "command")) && !r.beginsCommand(l) {
		l = l.After(1)
		if (l.Is(0, "of") || l.Is(0, "to")) && !r.beginsCommand(l) {
			l = l.After(1)
		}
	}
	col := l.Col(0)
	if l, path, err = cutPath(l); err != nil {
		return "", path, err
	}
	// Split a command in quotes into its words.
	if len(l.Words) > 0 && l.Words[0].Quoted && !l.Words[0].Open {
		inner, err := r.Commands.SplitWord(l.Words[0])
		if err != nil {
			return "", path, words.ErrorAt(col, "", "%s", err)
		}
		for i := range inner {
			inner[i].Col += col
		}
		l.Words = append(inner, l.Words[1:]...)
	}
	if len(l.Words) == 0 {
		return "", path, words.ErrorAt(col, "", "missing command; example: answer role = leader")
	}
	l.Words = r.Commands.WithExactArguments(l.Words)
	return l.Command(), path, r.Check(l)
}

// cutPath removes "[until] output" or "[until] json PATH" from the end of l.
func cutPath(l words.Line) (rest words.Line, path Path, err error) {
	n := len(l.Words)
	switch {
	case n > 1 && l.Is(n-2, "json"):
		read, wrong := words.Word(l, n-1, "", readPath)
		n, path, err = n-2, read.V, wrong
	case n > 0 && l.Is(n-1, "output"):
		n--
	default:
		return l, path, nil
	}
	if n > 0 && l.Is(n-1, "until") {
		n--
	}
	return l.Part(0, n), path, err
}

// events parses "KIND [TEST…] [per FIELD]". If agree is set, the names of fields appear among the tests.
func (r ProbeReader) events(l words.Line, agree bool) (Probe, error) {
	out, end := Probe{Basis: Log}, l.Col(len(l.Words))
	l = joinTests(l)
	var fieldWords []command.Word
	if n := len(l.Words); n > 1 && l.Is(n-1, "per") {
		return out, words.ErrorAt(end, "", "missing field name after \"per\"; example: event elected per term")
	} else if n > 2 && l.Is(n-2, "per") {
		field := l.Words[n-1]
		out.Per, fieldWords = field.Text, []command.Word{field}
		l = l.Part(0, n-2)
	}
	if agree && len(l.Words) > 0 {
		tests := []command.Word{l.Words[0]}
		for i, w := range l.Words[1:] {
			switch t := trailingWordsAt(l, i+1); {
			case hasOperator(w):
				tests = append(tests, w)
			case t.Is(0, "and"):
				return out, words.ErrorAt(w.Col, "", `unexpected "and" between field names; example: agree on event committed term value`)
			case t.looksLikeSyntax() && !isCondition(t.Line): // a field may have the name of a predicate
				return out, t.asError()
			default:
				fieldWords, out.Fields = append(fieldWords, w), append(out.Fields, w.Text)
			}
		}
		l.Words = tests
	}
	want, err := readEvent(r.Env, l)
	if err != nil {
		return out, err
	}
	out.Event, _ = want.(Event)
	if agree && len(out.Fields) == 0 {
		return out, words.ErrorAt(end, "",
			"missing field to agree on; example: agree on event committed value per index")
	}
	return out, out.Event.checkFields(fieldWords)
}

// checkFields returns an error unless such events can have these fields.
func (e Event) checkFields(named []command.Word) error {
	fields, anyFieldAllowed := event.Kinds()[e.Kind], e.CustomKind || e.Kind == "custom" || e.Kind == "log_line"
	for _, w := range named {
		if !anyFieldAllowed && !w.Open && !slices.Contains(fields, w.Text) {
			return words.ErrorAt(w.Col, phrase.Nearest(w.Text, fields),
				"unknown field %q; available: %s", w.Text, strings.Join(fields, ", "))
		}
	}
	return nil
}
