package expect

import (
	"maps"
	"slices"
	"sync"

	"peerlab.example/peerlab/internal/testcoord/words"
)

// Extras says which expensive events a run must collect. They are collected only if a line needs
// them. A traced message is one that peerlab observes on its way, as opposed to one that the
// application reports.
type Extras struct {
	// LogLines is set for the events log_line and net_trace, and Traced for traced messages.
	LogLines, Traced bool
	// CountsTraced is set if traced messages decide a verdict, and do not only explain it.
	CountsTraced bool
}

// extras returns which expensive events the predicate needs. Traced messages are collected even if
// it does not count them, because they explain a failure. Kind is empty if a run-time variable
// holds it, and may then turn out to need anything.
func (e Event) extras() Extras {
	traced := slices.Contains([]string{"", "sent", "message", "dropped"}, e.Kind)
	return Extras{
		LogLines:     slices.Contains([]string{"", "log_line", "net_trace"}, e.Kind),
		Traced:       traced,
		CountsTraced: traced && !e.IgnoreTraced,
	}
}

// Mentions collects the events that the lines of a suite ask for. That decides which expensive
// events the run collects, and which names are checked for typos after the run. It is safe for
// concurrent use, because a line with variables is parsed again when it runs. A nil Mentions stays
// empty.
type Mentions struct {
	mu      sync.Mutex
	extras  Extras                 // guarded by mu
	tests   []runtimeTest          // guarded by mu; field tests to validate after the run
	lines   map[runtimeTest]string // guarded by mu; the first line with each test
	names   []eventNameUse         // guarded by mu; names to check for typos after the run
	nameSet map[eventNameUse]bool  // guarded by mu; names, as a set
	asked   map[string]bool        // guarded by mu; the kinds to parse from log lines; "" means all
}

// add records that line l uses the event predicate e.
func (m *Mentions) add(e Event, l words.Line) {
	if m == nil {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	more := e.extras()
	m.extras.LogLines = m.extras.LogLines || more.LogLines
	m.extras.Traced = m.extras.Traced || more.Traced
	m.extras.CountsTraced = m.extras.CountsTraced || more.CountsTraced
	if m.lines == nil {
		m.lines, m.nameSet, m.asked = map[runtimeTest]string{}, map[eventNameUse]bool{}, map[string]bool{}
	}
	mayComeFromLog := e.CustomKind || e.Kind == "custom" && !e.IgnoreFromLogs
	if mayComeFromLog {
		m.asked[e.ownKind()] = true
	}
	at := Source{l.No, l.Src}
	for _, n := range e.nameUses(at) {
		if !m.nameSet[n] {
			m.names, m.nameSet[n] = append(m.names, n), true
		}
	}
	for _, t := range e.runtimeTests() {
		if m.lines[t] == "" {
			m.tests, m.lines[t] = append(m.tests, t), at.Text()
		}
	}
}

// Extras returns what the lines need.
func (m *Mentions) Extras() Extras {
	if m == nil {
		return Extras{}
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.extras
}

// Asks reports whether the suite may need events of this kind, which a program names in its log.
func (m *Mentions) Asks(kind string) bool {
	if m == nil {
		return false
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.asked[kind] || m.asked[""]
}

// Mark returns a function that undoes everything that was added after the call of Mark. It is for
// the parser, and m must not be nil.
func (m *Mentions) Mark() (forget func()) {
	m.mu.Lock()
	defer m.mu.Unlock()
	extras, tests, names, asked := m.extras, len(m.tests), len(m.names), maps.Clone(m.asked)
	return func() {
		m.mu.Lock()
		defer m.mu.Unlock()
		for _, t := range m.tests[tests:] {
			delete(m.lines, t)
		}
		for _, n := range m.names[names:] {
			delete(m.nameSet, n)
		}
		maps.DeleteFunc(m.asked, func(kind string, _ bool) bool { return !asked[kind] })
		m.extras, m.tests, m.names = extras, m.tests[:tests], m.names[:names]
	}
}
