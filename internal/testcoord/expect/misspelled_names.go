package expect

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
)

// Programs choose their own event kinds, so the parser cannot catch a typo in one. This file
// compares the names in a suite with the events of the finished run, and finds those that look
// misspelled.

// Source identifies a line of a suite.
type Source struct {
	No  int
	Src string
}

// Text returns the line without its comment.
func (s Source) Text() string { return strings.Join(strings.Fields(command.CutComment(s.Src)), " ") }

// eventNameUse is an event kind, or a field of log_line, that a suite line uses. Programs choose
// these names, so only a run shows whether one is misspelled.
type eventNameUse struct {
	Source
	kind, field string
}

// SuspectName is a name in a suite line that may be misspelled or ambiguous.
type SuspectName struct {
	Source
	Name string
	// Why says what the run had instead, and Help what to write.
	Why, Help string
	// Likely is set if the name is probably misspelled, so that its line must not pass.
	Likely bool
}

// nameUses returns the names that SuspectNames must check. "custom kind=NAME" is explicit, so it is
// never checked.
func (e Event) nameUses(at Source) (out []eventNameUse) {
	if e.Kind != "" && e.Kind != "custom" {
		out = append(out, eventNameUse{Source: at, kind: e.Kind})
	}
	for _, t := range e.Tests {
		if e.Kind == "log_line" && !isLineField(t.Field) && nearestLineField(t.Field) != "" {
			out = append(out, eventNameUse{at, e.Kind, t.Field})
		}
	}
	return out
}

// NearestKind returns the built-in event kind that a name resembles, or "".
func NearestKind(name string) string { return phrase.Nearest(name, Values("KIND")) }

// nearestLineField returns the standard field (level or text) that a name resembles, or "".
func nearestLineField(name string) string { return phrase.Nearest(name, lineFields) }

// SuspectNames returns the names that look wrong, given the events of a whole run. onlyLines is set
// if the program can report its own events only through its log.
func (m *Mentions) SuspectNames(events []record.Event, onlyLines bool) (doubts []SuspectName) {
	if m == nil {
		return nil
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	seen, builtIn := programEventKindsOf(events), event.Kinds()
	for _, n := range m.names {
		var d SuspectName
		switch _, isBuiltIn := builtIn[n.kind]; {
		case n.field != "":
			d = checkFieldName(n.field, events)
		case isBuiltIn:
			d = seen.checkBuiltInKind(n.kind)
		default:
			d = seen.checkProgramKind(n.kind, onlyLines)
		}
		d.Source = n.Source
		if d.Why != "" {
			doubts = append(doubts, d)
		}
	}
	return doubts
}

// programEventKinds lists the program's own event kinds that occurred in a run.
type programEventKinds struct {
	emitted, logged map[string]bool
	all             []string // sorted
}

func programEventKindsOf(events []record.Event) programEventKinds {
	k := programEventKinds{emitted: map[string]bool{}, logged: map[string]bool{}}
	for _, e := range events {
		if event.FromLine(e.Event) {
			k.logged[e.GetCustom().GetKind()] = true
		} else if own := e.GetCustom(); own != nil {
			k.emitted[own.GetKind()] = true
		}
	}
	both := maps.Clone(k.emitted)
	maps.Copy(both, k.logged)
	k.all = slices.Sorted(maps.Keys(both))
	return k
}

// checkBuiltInKind reports a built-in event kind if the program's log lines used the same name.
func (k programEventKinds) checkBuiltInKind(kind string) SuspectName {
	if !k.logged[kind] {
		return SuspectName{}
	}
	return SuspectName{
		Name: kind, Why: fmt.Sprintf("log lines had event=%s, but that kind is reserved for peerlab's own events", kind),
		Help: "to match these log lines, write custom kind=" + kind,
	}
}

// checkProgramKind checks one of the program's own event kinds. That it never occurred is not
// enough for a report, because suites also name events in order to forbid them.
func (k programEventKinds) checkProgramKind(kind string, onlyLines bool) SuspectName {
	if k.emitted[kind] && k.logged[kind] {
		return SuspectName{
			Name: kind, Why: fmt.Sprintf("%s events came from both app.Emit and log lines, and both are counted", kind),
			Help: `if they are duplicates, rename the field "event" in the log`,
		}
	}
	if k.emitted[kind] || k.logged[kind] {
		return SuspectName{}
	}
	d := SuspectName{Name: kind, Why: "no peer logged an event " + kind}
	const ifRight = "if the name is correct and the event is optional, write custom kind="
	switch nearBuiltIn, nearProgram := NearestKind(kind), phrase.Nearest(kind, k.all); {
	case nearProgram != "":
		d.Help = fmt.Sprintf("did you mean %q? %s%s", nearProgram, ifRight, kind)
		d.Likely = onlyLines || nearBuiltIn != ""
	case nearBuiltIn != "":
		d.Help = fmt.Sprintf("did you mean %q? %s%s", nearBuiltIn, ifRight, kind)
		d.Likely = true
	case onlyLines && len(k.all) == 0:
		d.Why += `, and no log line had a field "event"`
		d.Help = fmt.Sprintf("to match text in a log line, write log_line text~%s; %s%[1]s", kind, ifRight)
		d.Likely = true
	default:
		return SuspectName{}
	}
	return d
}

// checkFieldName reports a field that resembles "level" or "text", if no log line had it.
func checkFieldName(field string, events []record.Event) SuspectName {
	if slices.ContainsFunc(events, func(e record.Event) bool { return hasLineField(e, field) }) {
		return SuspectName{}
	}
	return SuspectName{
		Name: field, Why: fmt.Sprintf("no log line had a field %q", field), Likely: true,
		Help: fmt.Sprintf("did you mean %q? if the name is correct and the field is optional, write text~%s",
			nearestLineField(field), field),
	}
}

func hasLineField(e record.Event, field string) bool {
	line := e.GetLogLine()
	// Check cheaply before parsing. Of a nested name such as a.b, only the parts appear in JSON.
	last := field[strings.LastIndexByte(field, '.')+1:]
	if line.GetFields() == nil && !strings.Contains(line.GetText(), last) {
		return false
	}
	_, has := event.LineFields(line)[field]
	return has
}
