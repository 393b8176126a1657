package expect

import (
	"slices"
	"strings"
	"sync"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/testcoord/words"
)

// Extras are the events that cost time and memory, so that a run has them only if a line needs them.
type Extras struct {
	// Overheard stands for log lines and the fate of sockets, and Traced for traced messages.
	Overheard, Traced bool
}

// extras returns what the predicate needs. Traced messages also explain a failure if it does not count
// them. A kind in a variable may be any.
func (e Event) extras() Extras {
	return Extras{
		Overheard: slices.Contains([]string{"", "log_line", "net_trace"}, e.Kind),
		Traced:    slices.Contains([]string{"", "sent", "message", "dropped"}, e.Kind),
	}
}

// Mentions collects the events that the lines of a suite ask for. It is safe for concurrent use, because
// a line with variables is parsed again when it runs. A nil Mentions stays empty.
type Mentions struct {
	mu     sync.Mutex
	extras Extras              // guarded by mu
	tests  []openTest          // guarded by mu
	lines  map[openTest]string // guarded by mu; the first line with each test
}

func (m *Mentions) add(e Event, l words.Line) {
	if m == nil {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	more := e.extras()
	m.extras = Extras{m.extras.Overheard || more.Overheard, m.extras.Traced || more.Traced}
	for _, t := range e.openTests() {
		if m.lines == nil {
			m.lines = map[openTest]string{}
		}
		if m.lines[t] == "" {
			m.tests, m.lines[t] = append(m.tests, t), strings.Join(strings.Fields(command.CutComment(l.Src)), " ")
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

// Mark returns a function that forgets all later lines.
func (m *Mentions) Mark() (forget func()) {
	m.mu.Lock()
	defer m.mu.Unlock()
	extras, tests := m.extras, len(m.tests)
	return func() {
		m.mu.Lock()
		defer m.mu.Unlock()
		for _, t := range m.tests[tests:] {
			delete(m.lines, t)
		}
		m.extras, m.tests = extras, m.tests[:tests]
	}
}
