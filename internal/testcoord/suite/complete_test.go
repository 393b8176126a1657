package suite

import (
	"strings"
	"testing"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/lib/phrase"
)

func TestComplete(t *testing.T) {
	t.Parallel()
	s, err := Parse("a.lab", []byte("peers alice bob\ngroup left = bob\nn = 5\n"), Options{Table: chatTable(t), Runners: runners})
	if err != nil {
		t.Fatal(err)
	}
	for _, tt := range []struct{ line, want string }{
		{"a", "alice all"},
		{"alice mem", "member"},
		{"! alice member li", "list"},
		{"alice within 5s member info b", "bob"},
		{"alice tell b", "bob"},
		{"invariant no-d", "no-duplicates"},
		{"expect alice output ", "= ~"},
		{"retry bob mem", "member"},
		{"lab par", "partition"},
		{"lab partition a", "alice all"},
		{"lab partition alice | ", "alice bob left all"},
		{"lab disk alice ", "full readonly ok"},
		{"lab kill l", "left"},
		{"expect alice with", "within"},
		{"expect alice within 5s mem", "members"},
		{"expect alice members ", "alive suspect left lost include exclude"},
		{"expect alice members alive >", ">= >"},
		{"expect all event mes", "message"},
		{"expect at l", "least"},
		{"expect 1 o", "of"},
		{"invariant at most 1 of all me", "members metric"},
		{"expect 1 of all within 5s answer member cou", "count"},
		{"expect all ag", "agree"},
		{"expect all agree on member cou", "count"},
		{"expect all agree on event mes", "message"},
		{"expect $n", "$n"},
		{"lab nonsense ", ""},
	} {
		offers, start := NewCompleter(s).Complete(tt.line)
		got := strings.Join(phrase.Each(offers, func(o app.Suggestion) string { return o.Text }), " ")
		if got != tt.want || !strings.HasPrefix(tt.line[start:], tt.line[strings.LastIndex(tt.line, " ")+1:]) {
			t.Errorf("%q: offered %q in place of %q, want %q", tt.line, got, tt.line[start:], tt.want)
		}
	}
}

// TestLacks checks which lines miss a word at their end.
func TestLacks(t *testing.T) {
	t.Parallel()
	s, err := Parse("a.lab", []byte("peers alice bob\n"), Options{Table: chatTable(t), Runners: runners})
	if err != nil {
		t.Fatal(err)
	}
	for line, want := range map[string]bool{
		"alice": true, "alice member": true, "alice tell bob": true, "lab": true, "lab partition alice": true, "expect": true, "expect alice members": true,
		"alice member list": false, "lab heal": false, "lab heal lab1": false, "expect alice members alive = 2": false, "lab nonsense": false,
	} {
		if got := s.Lacks(line); got != want {
			t.Errorf("%q: got %v, want %v", line, got, want)
		}
	}
	if s.Lacks("peers dora"); s.parser.Names.Peer("dora") {
		t.Error("a line that was only checked has declared a peer")
	}
}

func TestFormsArePlainText(t *testing.T) {
	t.Parallel()
	for _, f := range Forms() {
		if strings.Contains(f.Meaning, "](") || strings.Contains(f.Meaning, "`") {
			t.Errorf("%s: got %q, want no markup", f.Line, f.Meaning)
		}
	}
}
