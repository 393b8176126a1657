package prompt

import (
	"slices"
	"strings"
	"testing"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

func TestHelpKeepsItsIndent(t *testing.T) {
	t.Parallel()
	got := helpTable([]suite.Form{
		{Line: "expect …", Meaning: "waits until something is true"},
		{Line: "lab restart WHO as new", Meaning: "deletes its files"},
	}, 40)
	const want = `
  expect …          waits until
                    something is true
  lab restart WHO as new
                    deletes its files
`
	if "\n"+got != want {
		t.Errorf("got\n%swant%s", got, want)
	}
}

func TestHelpRepeatsNoWord(t *testing.T) {
	t.Parallel()
	p, _, _ := opened(t, "alice")
	(&replayRunner{prompt: p}).addBuiltins()
	for name, w := range p.builtins {
		if slices.Contains(strings.Fields(w.usage+" "+w.summary), name) {
			t.Errorf("the help of %s repeats that word: %s", name, w.summary)
		}
	}
}

func TestActionsWithoutLab(t *testing.T) {
	t.Parallel()
	for typed, want := range map[string]string{
		"partition alice | bob": "lab partition alice | bob",
		"heal":                  "lab heal",
		"lab heal":              "lab heal",
		"kill status":           "kill status", // a peer
		"stop status":           "stop status", // a group
		"loss = 3":              "loss = 3",
	} {
		p, place, _ := opened(t, "alice bob kill\ngroup stop = bob")
		p.Execute(t.Context(), typed, nil)
		if !slices.Equal(place.lines, []string{want}) || !slices.ContainsFunc(p.history, func(l savedLine) bool { return l.text == want }) {
			t.Errorf("%s: ran %q and kept %v for save, want %q", typed, place.lines, p.history, want)
		}
	}
}

func TestCompletionWithoutLab(t *testing.T) {
	t.Parallel()
	p, _, _ := opened(t, "alice bob")
	for typed, want := range map[string]string{"kil": "kill", "kill b": "kill bob", "heal alice b": "heal alice bob"} {
		offers, start := p.Complete(t.Context(), typed, len(typed))
		if !slices.ContainsFunc(offers, func(o app.Suggestion) bool { return typed[:start]+o.Text == want }) {
			t.Errorf("%s: got %v from column %d, want %q", typed, offers, start, want)
		}
	}
}

func TestHealOffersIDs(t *testing.T) {
	t.Parallel()
	p, _, _ := opened(t, "alice bob")
	p.faults.Store(&[]string{"disk full", "partition alice | bob for 5s as split"})
	const typed = "heal sp"
	if offers, _ := p.Complete(t.Context(), typed, len(typed)); len(offers) != 1 || offers[0].Text != "split" {
		t.Errorf("got %v, want split", offers)
	}
}
