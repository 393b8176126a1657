package expect

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"sync"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/lib/quantity"
	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/testcoord/words"
)

// This file parses field tests, such as from=alice in "expect bob event message from=alice". Most
// of it recognizes mistakes and the syntax of other languages, because a test that can never match
// would let a "never" expectation pass.

// Test compares a field of an event or a label of a metric, such as from=alice, text~^hi or term>=3.
type Test struct {
	Field string
	Comparison
}

// Holds reports whether the fields pass the test.
func (t Test) Holds(fields map[string]string) bool {
	got, ok := fields[t.Field]
	// A level has two names: the program's spelling, such as WRN, and the standard one, warn.
	// Either may satisfy the test, but both must satisfy "!=".
	if t.Field == "level" && event.LevelNamed(got) != "" {
		spelled, meant := t.Comparison.Holds(got), t.Comparison.Holds(event.LevelNamed(got))
		if t.Op == "!=" {
			return spelled && meant
		}
		return spelled || meant
	}
	// A missing field is compared as "", except that no regexp matches it.
	return (ok || t.Op != "~") && t.Comparison.Holds(got)
}

// testSubject is what field tests apply to: the events of one kind, or the samples of a metric.
type testSubject struct {
	name string
	// noun is "field" or "label".
	noun string
	// fields is nil if an application chooses them.
	fields []string
}

func (s testSubject) isEvent() bool        { return s.noun == "field" }
func (s testSubject) hasKnownFields() bool { return s.fields != nil }

var (
	// testShape splits a test into its field, operator and value.
	testShape = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`(?s)^([^=~<>!][^=~<>]*?)([<>!]=|!~|[=~<>])(.*)$`)
	})
	// quotedField matches the start of "a->b"=3. A name in quotes may have the signs of operators.
	quotedField = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^["']([^"'$\\]+)["']([<>!]=|!~|[=~<>])`)
	})
	// secondTest finds another test inside a value, as in a=1,b=2 or a=1&&b=2.
	secondTest = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[^=]*?(?:,|&&)(\w+)(?:!?=|[~<>])`) })
)

func hasOperator(w command.Word) bool { return strings.ContainsAny(w.Text, "=~<>") }

// beginsWithOperator reports whether word i is the rest of a test, such as ">=" or ">=3".
func beginsWithOperator(l words.Line, i int) bool {
	return i < len(l.Words) && !l.Words[i].Quoted && strings.IndexAny(strings.TrimPrefix(l.Words[i].Text, "!"), "=~<>") == 0
}

// joinTests makes one word of each test that was typed with spaces, such as "term >= 3". The first
// word of l is the kind of event. "text=" is a complete test with an empty value, so the word after
// it stays separate.
func joinTests(l words.Line) words.Line {
	out := slices.Clone(l.Words[:min(1, len(l.Words))])
	for i := 1; i < len(l.Words); i++ {
		w, loneOperator := l.Words[i], false
		join := func() {
			i++
			w.Text, w.Raw, w.Open = w.Text+l.Words[i].Text, w.Raw+l.Words[i].Raw, w.Open || l.Words[i].Open
		}
		// Join the field with its operator. A lone x begins a count, as in "x >= 3".
		if !hasOperator(w) && !l.Is(i, "x") && beginsWithOperator(l, i+1) {
			loneOperator = strings.Trim(l.Words[i+1].Raw, "=~<>!") == ""
			if !loneOperator || i+2 < len(l.Words) { // a lone operator needs a value after it
				join()
			}
		}
		// Join the operator with its value.
		op, value, isTest := operatorAndValue(w.Text)
		needsValue := loneOperator || value == "" && Comparison{Op: op}.isOrdering()
		if isTest && needsValue && i+1 < len(l.Words) {
			join()
		}
		// Join a number with its unit, as in took>500 ms.
		op, value, _ = operatorAndValue(w.Text)
		comparesNumber := strings.ContainsAny(op, "<>") && isNumber(value)
		if comparesNumber && quantity.IsUnit(l.After(i+1).First()) && !beginsWithOperator(l, i+2) {
			join()
		}
		out = append(out, w)
	}
	l.Words = out
	return l
}

// operatorAndValue returns ">=" and "3" for "term>=3". isTest is false if text has another shape.
func operatorAndValue(text string) (op, value string, isTest bool) {
	m := testShape().FindStringSubmatch(text)
	if m == nil {
		return "", "", false
	}
	return m[2], m[3], true
}

// addTest parses a test, and appends it to tests. If the word has run-time variables, only the
// Field of the new test is set.
func (env *Env) addTest(tests []Test, w command.Word, s testSubject) ([]Test, error) {
	// The first split finds the field. The errors of a split depend on whether the subject's fields
	// are known, so a program's own field of a log line needs a second one.
	t, err := splitTest(w, s)
	ofLogLine := s.name == "log_line" && s.isEvent()
	meansCount := t.Field == "x" && !w.Quoted
	if ofLogLine && !isLineField(t.Field) && !meansCount {
		s.fields = nil // programs choose all other fields of a line
		t, err = splitTest(w, s)
	}
	if err != nil {
		return nil, err
	}
	if s.hasKnownFields() && !slices.Contains(s.fields, t.Field) {
		return nil, words.ErrorAt(w.Col, phrase.Nearest(t.Field, s.fields),
			"unknown %s %q; available: %s", s.noun, t.Field, strings.Join(s.fields, ", "))
	}
	if w.Open {
		return append(tests, Test{Field: t.Field}), nil
	}
	if t.Op == "~" {
		if t.Match, err = words.ParseRegexp(t.Want); err != nil {
			return nil, words.ErrorAt(w.Col, "", "%s", err)
		}
	}
	if err := t.normalize(s, w.Col); err != nil {
		return nil, err
	}
	for _, o := range tests {
		bothFixValue := o.Field == t.Field && o.Op == "=" && t.Op == "="
		if bothFixValue && !o.Comparison.Holds(t.Want) && !t.Comparison.Holds(o.Want) {
			return nil, words.ErrorAt(w.Col, "", "conflicting conditions on the field %s; to match either value, write %s",
				t.Field, anyOf(t.Field, o.Want, t.Want))
		}
	}
	return append(tests, t), env.checkPeers(t, w, s)
}

// typed reports whether the suite spells out this text in the word, outside of quotes and
// variables.
func typed(w command.Word, text string) bool { return !w.Quoted && strings.Contains(w.Raw, text) }

// splitTest splits a test at its operator. It accepts some operators of other languages, and
// rejects the rest with advice.
func splitTest(w command.Word, s testSubject) (t Test, err error) {
	m := testShape().FindStringSubmatch(w.Text)
	if quoted := quotedField().FindStringSubmatch(w.Raw); quoted != nil {
		field, op := quoted[1], quoted[2]
		m = []string{w.Text, field, op, strings.TrimPrefix(w.Text, field+op)}
	}
	if m == nil {
		return t, words.ErrorAt(w.Col, "", "invalid field condition %q: write %[2]s=value, %[2]s!=value or %[2]s~regexp", w.Text, s.noun)
	}
	t = Test{Field: m[1], Comparison: Comparison{Op: m[2], Want: m[3]}}
	_, typedValue, _ := strings.Cut(w.Raw, t.Field+t.Op)
	opensQuote := strings.IndexAny(strings.TrimPrefix(typedValue, "="), quotes) == 0
	closesQuote := strings.TrimRight(w.Raw, quotes) != w.Raw
	t.Exact = opensQuote || closesQuote // a quoted value is compared as text
	// begins reports whether the value begins with a sign that may belong to the operator.
	begins := func(sign string) bool {
		return len(t.Want) > 1 && strings.HasPrefix(t.Want, sign) && typed(w, t.Field+t.Op+sign)
	}
	switch {
	case t.Op == "!~":
		return t, words.ErrorAt(w.Col, "", "unsupported operator !~; exclude each value with %s!=value", t.Field)
	case t.Field == "x" && s.isEvent() && s.hasKnownFields():
		return t, words.ErrorAt(w.Col, "x "+t.Op+" "+t.Want, "missing spaces in the event count")
	case t.Field == "x" && !s.hasKnownFields() && t.isOrdering() && !w.Quoted:
		return t, words.ErrorAt(w.Col, "", `to count events, write x %s %s; to test a field, write "x"%[1]s%[2]s`, t.Op, t.Want)
	// Accept the operators ==, !== and =~ of other languages. The split has left their last sign at
	// the start of the value.
	case (t.Op == "=" || t.Op == "!=") && begins("=") && !begins("=="):
		t.Want = t.Want[1:]
	case t.Op == "=" && begins("~"):
		t.Op, t.Want = "~", t.Want[1:]
	case t.Op == "=" && (begins("<") || begins(">")) && isNumber(t.Want[1:]) && t.Field != "text":
		return t, words.ErrorAt(w.Col, t.Field+t.Want[:1]+"="+t.Want[1:], "unknown operator =%s", t.Want[:1])
	case t.Op != "~" && hasSecondTest(t.Want, w, s):
		return t, words.ErrorAt(w.Col, "", "separate field conditions with spaces; to match this literally, use %s%s%s",
			t.Field, t.Op, inQuotes(t.Want))
	}
	return t, nil
}

// hasSecondTest reports whether the value of the test in w contains another test, as in a=1,b=2.
func hasSecondTest(value string, w command.Word, s testSubject) bool {
	m := secondTest().FindStringSubmatch(value)
	if m == nil {
		return false
	}
	text, field := m[0], m[1]
	return typed(w, text) && (s.fields == nil || slices.Contains(s.fields, field))
}

// checkPeers returns an error if a test names a peer that the suite does not have, or several peers where
// an event has only one.
func (env *Env) checkPeers(t Test, w command.Word, s testSubject) (err error) {
	single := slices.Contains([]string{"from", "to", "peer", "by"}, t.Field)
	namesPeers := single || t.Field == "peers" || t.Field == "receivers"
	testsEquality := t.Op == "=" || t.Op == "!="
	if s.fields == nil || !testsEquality || !namesPeers {
		return nil
	}
	check := env.Names.Check
	if s.noun == "label" || env.Guests {
		// Accept unknown names: a label can have any meaning, and guests are not in the suite.
		check = env.Names.CheckCase
	}
	several, _ := env.Names.Mentioned(strings.ReplaceAll(t.Want, "|", ","), w.Col)
	if single && s.isEvent() && len(several) > 1 && !strings.ContainsAny(w.Raw, `"'`) {
		meant := anyOf(t.Field, several...)
		if t.Op == "!=" {
			meant = t.Field + "!=" + strings.Join(several, " "+t.Field+"!=")
		}
		return words.ErrorAt(w.Col, "", "%s takes a single peer; to match several, write %s", t.Field, meant)
	}
	for name := range strings.SplitSeq(t.Want, ",") {
		if words.ValidName(name) && name != network.Bootstrap { // it can also be an address
			err = cmp.Or(err, check(name, w.Col))
		}
	}
	return err
}

// anyOf returns the test that a field has one of these values.
func anyOf(field string, values ...string) string {
	re := oneOf(values)
	if strings.Contains(re, " ") {
		re = inQuotes(re)
	}
	return field + "~" + re
}

// oneOf returns the regular expression that matches just these values.
func oneOf(values []string) string {
	return "^(" + strings.Join(phrase.Each(values, regexp.QuoteMeta), "|") + ")$"
}
