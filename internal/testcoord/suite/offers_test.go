package suite

import (
	"slices"
	"strings"
	"testing"

	"peerlab.example/peerlab/app"
)

// TestOffersHaveOwnDescriptions checks that no two entries of a menu say the same.
func TestOffersHaveOwnDescriptions(t *testing.T) {
	t.Parallel()
	s, err := Parse("a.lab", []byte("peers alice bob\ngroup left = bob\n"), Options{Table: chatTable(t), Runners: runners})
	if err != nil {
		t.Fatal(err)
	}
	c := NewCompleter(s)
	c.State = func(peer string) string { return peer + " is up" }
	for _, line := range []string{
		"", "lab ", "lab bootstrap ", "lab disk alice ", "lab chaos ", "lab kill ", "alice ", "alice tell ", "expect ",
		"expect at ", "expect all ", "expect all event ", "expect all members ", "expect all members alive ",
		"expect all agree on ", "expect all output ", "invariant ", "measure m ", "workload ", "retry alice ",
	} {
		offers, _ := c.Complete(line)
		if len(offers) == 0 {
			t.Errorf("%q: no offers", line)
		}
		seen := map[string]string{"": "nothing"}
		for _, o := range offers {
			if other, again := seen[o.Description]; again {
				t.Errorf("%q: %s is described like %s: %q", line, o.Text, other, o.Description)
			}
			seen[o.Description] = o.Text
		}
	}
}

func TestPeerCompletesArguments(t *testing.T) {
	t.Parallel()
	s, err := Parse("a.lab", []byte("peers alice bob\n"), Options{Table: chatTable(t), Runners: runners})
	if err != nil {
		t.Fatal(err)
	}
	var asked []string
	c := NewCompleter(s)
	c.Ask = func(peer, line string) ([]app.Suggestion, int) {
		asked = append(asked, peer+": "+line)
		return []app.Suggestion{{Text: "guest"}}, strings.LastIndexByte(line, ' ') + 1
	}
	const line = "retry bob within 5s tell g"
	offers, start := c.Complete(line)
	if len(offers) != 1 || line[:start]+offers[0].Text != line+"uest" || !slices.Equal(asked, []string{"bob: tell g"}) {
		t.Errorf("got %v at %d after asking %q, want one question to bob, and his offer", offers, start, asked)
	}
}
