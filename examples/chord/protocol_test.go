package main

import (
	"encoding/json"
	"strings"
	"testing"
)

// model runs nodes without peers or time: a test chooses each step, and messages take no time.
type model struct {
	variant protocol
	nodes   map[string]*node
}

// direct is the transport of one node in a model.
type direct struct {
	*model
	from string
}

func (d direct) ask(name string) (pointers, bool) {
	if n := d.nodes[name]; n != nil {
		return n.pointers(), n.pointers().joined()
	}
	return pointers{}, false
}

func (d direct) notify(name string) {
	if _, live := d.ask(name); live {
		d.variant.notified(d.nodes[name], d.from)
	}
}

// check applies a rule to the nodes, as a suite would.
func (m *model) check(rule string) error {
	answers := map[string]json.RawMessage{}
	for name, n := range m.nodes {
		answers[name], _ = json.Marshal(n.pointers())
	}
	return (&chord{}).Rules()[rule].Check(answers)
}

// step takes a step at a node. For the corrected protocol, all kinds of maintenance are the same.
func (m *model) step(t *testing.T, step, name string, founders []string) {
	t.Helper()
	if m.nodes[name] == nil {
		m.nodes[name] = &node{transport: direct{m, name}, name: name, emit: func(string, ...any) {}}
	}
	n := m.nodes[name]
	o, isOriginal := m.variant.(original)
	switch {
	case step == "create":
		n.create(founders)
	case step == "join":
		m.variant.join(n, "p1")
	case step == "kill":
		delete(m.nodes, name)
		if err := m.check("live-successors"); err != nil {
			t.Fatalf("killing %s is outside of Chord's assumption: %v", name, err)
		}
	case isOriginal:
		map[string]func(*node){"stabilize": o.stabilize, "reconcile": o.reconcile, "update": o.update}[step](n)
	default:
		m.variant.maintain(n)
	}
}

// play runs a script such as "create p1; join p2 p3".
func play(t *testing.T, variant, script string) *model {
	t.Helper()
	m := &model{variants[variant], map[string]*node{}}
	for line := range strings.SplitSeq(script, ";") {
		words := strings.Fields(line)
		for _, name := range words[1:] {
			m.step(t, words[0], name, words[1:])
		}
	}
	return m
}

const (
	pair          = "create p1; join p3; stabilize p3 p1; "
	deadSuccessor = "join p2; stabilize p2; kill p2; stabilize p1"
)

// TestCounterexamples plays Zave's counterexamples. Her model has none for ordered-ring.
func TestCounterexamples(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct{ rule, variant, script, want string }{
		{"at-least-one-ring", "original", pair + deadSuccessor,
			"there is no ring: p1 has no live successor in [p2]"},
		{"connected-appendages", "original", pair + "reconcile p1; kill p3; join p2",
			"an appendage is cut off from the ring: p2 has no live successor in [p3]"},
		{"at-most-one-ring", "checked", pair + "reconcile p1 p3; join p2 p4; stabilize p2 p1 p4 p3; kill p2 p4",
			"there are two rings: [p1] and [p3]"},
		{"ordered-ring", "checked",
			"create p1 p3 p5; join p2 p4 p6; stabilize p2 p4 p6 p1 p3 p5; kill p2 p4 p6",
			"the ring [p5 p3 p1] is out of order: p1 skips p3"},
		{"ordered-merges", "checked", "create p1 p4; join p2 p3; stabilize p2 p3 p1",
			"p2 enters the ring between p3 and p4, where it does not belong"},
		{"ordered-appendages", "checked",
			"create p1; join p2 p3 p4; stabilize p3 p1 p4 p2; reconcile p3 p4; kill p1",
			"the appendage [p2 p4 p3] is out of order: p2 skips p3"},
		{"valid-successor-list", "checked", pair + "join p2; reconcile p2; join p4; stabilize p4 p3; reconcile p1; stabilize p2 p1",
			"the successors [p3 p1] of p2 skip p4, which p1 knows"},
	} {
		t.Run(tt.rule, func(t *testing.T) {
			t.Parallel()
			if err := play(t, tt.variant, tt.script).check(tt.rule); err == nil || err.Error() != tt.want {
				t.Errorf("got %v, want %s", err, tt.want)
			}
		})
	}
}

// TestFixes plays the same steps against the variants that fix them.
func TestFixes(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct{ variant, script string }{
		{"checked", pair + deadSuccessor},
		{"checked", pair + "reconcile p1; kill p3; join p2"},
		{"corrected", "create p1 p3 p5; " + deadSuccessor},
		{"corrected", "create p1 p3 p5; join p2 p4 p6; stabilize p2 p4 p6 p1 p3 p5; kill p2 p4 p6"},
	} {
		if err := play(t, tt.variant, tt.script).check("one-ring"); err != nil {
			t.Errorf("%s, %s: %v", tt.variant, tt.script, err)
		}
	}
}

func TestAssumptionAndGoal(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		rule, script string
		holds        bool
	}{
		{"principals", "create p1 p3 p5; join p2", true},
		{"principals", "create p1 p3 p5; join p2; kill p5", false}, // p1 still skips p2
		{"ideal", "create p1 p3 p5", true},
		{"ideal", "create p1 p3 p5; join p2", false},
		{"ideal", "create p1 p3 p5; join p2; stabilize p2 p1 p5", true},
	} {
		if err := play(t, "corrected", tt.script).check(tt.rule); (err == nil) != tt.holds {
			t.Errorf("%s after %s: got %v, want that it holds: %v", tt.rule, tt.script, err, tt.holds)
		}
	}
}
