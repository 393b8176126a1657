package expect

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
)

// A test is a condition on a field of an event, such as term>=3. Programs choose their own fields,
// so the parser cannot catch a typo in one. This file checks such tests after the run, and warns
// about those that could never have matched. Otherwise, a typo would make "never" pass.

// runtimeTest is a test that can be validated only after the run, because programs choose their own
// fields, views and log formats.
type runtimeTest struct {
	// kind is the kind of event: "shown" (a line in one of an application's views), "log_line", or
	// "custom" for a program's own events. For "custom", ownKind is the program's name for the
	// kind, or "" for any.
	kind, ownKind string
	field         string
	// like is the value that the test wants: the name of a view, or the text of a log line. For a
	// comparison such as term>=3, it is an example value of the same type.
	like string
}

// ownKind returns the program's own event kind that the predicate selects, or "" for any.
func (e Event) ownKind() string {
	if e.CustomKind {
		return e.Kind
	}
	return requiredValue(e, "kind")
}

// runtimeTests returns the tests of the predicate that only a run can check.
func (e Event) runtimeTests() (out []runtimeTest) {
	for _, t := range e.Tests {
		switch {
		case e.Kind == "shown" && t.Field == "view" && (t.Op == "=" || t.Op == "!="):
			out = append(out, runtimeTest{kind: e.Kind, field: t.Field, like: t.Want})
		case e.Kind == "log_line" && t.Field == "level" && !t.Comparison.Holds(""): // it needs a level
			out = append(out, runtimeTest{kind: e.Kind, field: t.Field})
		case e.Kind == "log_line" && t.Field == "text" && t.Op == "=":
			out = append(out, runtimeTest{kind: e.Kind, field: t.Field, like: t.Want})
		case e.Kind == "log_line" && !isLineField(t.Field):
			out = append(out, runtimeTest{kind: e.Kind, field: t.Field, like: t.exampleValue()})
		case e.Kind == "custom" || e.CustomKind && e.Kind != "": // "event custom", or the program's own kind
			out = append(out, runtimeTest{kind: "custom", ownKind: e.ownKind(), field: t.Field, like: t.exampleValue()})
		}
	}
	return out
}

// exampleValue returns a fixed value of the same type as the test's, or "" if the test compares
// texts. That keeps the number of runtime tests small, even if each iteration of a loop uses
// another number.
func (t Test) exampleValue() string {
	switch {
	case !t.isOrdering():
		return ""
	case t.Want == "0": // it is a number and a duration
		return t.Want
	case isNumber(t.Want):
		return "1"
	}
	return "1s"
}

// Notes returns a note for each test that could not have matched any event of the run, for example
// because no event had its field. Each note ends with the suite line that has the test.
func (m *Mentions) Notes(events []record.Event) (notes []string) {
	if m == nil {
		return nil
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, t := range m.tests {
		whyUnmatched := t.wrongField
		switch {
		case t.kind == "shown":
			whyUnmatched = t.wrongView
		case t.kind == "log_line" && isLineField(t.field):
			whyUnmatched = t.wrongLine
		}
		if why := whyUnmatched(events); why != "" {
			notes = append(notes, why+": "+m.lines[t])
		}
	}
	return slices.Compact(notes)
}

// wrongField returns a note if no event had the test's field with a value that it can compare. It
// returns "" if one did, or if the program emitted no events of that kind.
func (t runtimeTest) wrongField(events []record.Event) string {
	seenFields, uncomparable := map[string]string{}, ""
	for _, e := range events {
		if !t.isAbout(e) {
			continue
		}
		fields := FieldsOf(e.Event)
		value, has := fields[t.field]
		if has && t.canCompare(value) {
			return ""
		}
		maps.Copy(seenFields, fields)
		if has {
			uncomparable = strconv.Quote(phrase.Shorten(value))
		}
	}
	switch kind := t.subject(); {
	case uncomparable != "":
		return fmt.Sprintf("no %s event had a comparable value in field %s; got values such as %s", kind, t.field, uncomparable)
	case len(seenFields) > 0:
		const shown = 12
		only := phrase.Clean(phrase.JoinFirst(slices.Sorted(maps.Keys(seenFields)), shown, ", "))
		return fmt.Sprintf("no event %s had a field %q, only %s", kind, t.field, only)
	case t.kind == "log_line":
		return fmt.Sprintf("no log lines were recorded, so field %q was never seen", t.field)
	}
	return ""
}

// canCompare reports whether a value of the field has a type that the test can compare.
func (t runtimeTest) canCompare(value string) bool {
	return t.like == "" || Comparison{Op: "<", Want: t.like}.canCompare(value)
}

// isAbout reports whether an event has the kind that the test applies to.
func (t runtimeTest) isAbout(e record.Event) bool {
	if t.kind == "log_line" {
		return e.GetLogLine() != nil
	}
	own := e.GetCustom()
	return own != nil && (t.ownKind == "" || own.GetKind() == t.ownKind)
}

// subject returns the kind of event as a note names it.
func (t runtimeTest) subject() string {
	if t.kind == "log_line" {
		return t.kind
	}
	return cmp.Or(t.ownKind, "of an application")
}

// wrongView returns a note if the wanted view showed no lines, but one with a similar name did.
func (t runtimeTest) wrongView(events []record.Event) string {
	views := map[string]bool{}
	for _, e := range events {
		if line := e.GetShown(); line != nil {
			views[line.GetView()] = true
		}
	}
	if near := phrase.Nearest(t.like, slices.Sorted(maps.Keys(views))); near != "" && !views[t.like] {
		return fmt.Sprintf("view %q had no lines, but %q did", t.like, near)
	}
	return ""
}

// wrongLine returns a note if no log line had a level, or if the wanted text was only a part of a
// line.
func (t runtimeTest) wrongLine(events []record.Event) (why string) {
	part := strings.Trim(t.like, "/*") // as in text=/boom/ and text=*boom*
	for _, e := range events {
		switch line := e.GetLogLine(); {
		case line == nil:
		case t.field == "level" && line.GetLevel() != "", t.field == "text" && line.GetText() == t.like:
			return ""
		case t.field == "level":
			why = "peerlab found no level in any log line, so test text~… instead"
		case part != "" && strings.Contains(line.GetText(), part):
			why = fmt.Sprintf("a log line had %q, but text= compares whole lines; write text~ to match a substring", part)
		}
	}
	return why
}
