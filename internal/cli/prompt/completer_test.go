package prompt

import (
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/chat"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/peer/workbench"
	"peerlab.example/peerlab/internal/testcoord/suite"
	"peerlab.example/peerlab/internal/testcoord/words"
)

// completerOf returns the completer of a suite for the chat, with the rule one-leader.
func completerOf(t *testing.T, src string) completer {
	t.Helper()
	table, err := workbench.Table([]func() app.App{func() app.App { return chat.New() }})
	if err != nil {
		t.Fatal(err)
	}
	table.Rules = map[string]app.Rule{"one-leader": {Command: "member count"}}
	s, err := suite.Parse("a.lab", []byte(src), suite.Options{Table: table, Runners: []suite.Runner{{Name: "plain"}}})
	if err != nil {
		t.Fatal(err)
	}
	return newCompleter(s)
}

func TestComplete(t *testing.T) {
	t.Parallel()
	c := completerOf(t, "peers alice bob\ngroup left = bob\nn = 5\n")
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
		{"lab disk alice ", "full readonly ok failing slow corrupt sync"},
		{"lab disk alice slow 1s ", "for"},
		{"lab kill l", "left"},
		{"lab kill alice si", "silent"},
		{"lab kill alice torn si", "silent"},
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
		offers, start := c.complete(tt.line)
		got := strings.Join(phrase.Each(offers, func(o app.Suggestion) string { return o.Text }), " ")
		if got != tt.want || !strings.HasPrefix(tt.line[start:], tt.line[strings.LastIndex(tt.line, " ")+1:]) {
			t.Errorf("%q: offered %q in place of %q, want %q", tt.line, got, tt.line[start:], tt.want)
		}
	}
}

// TestOffersHaveOwnDescriptions checks that no two entries of a menu say the same.
func TestOffersHaveOwnDescriptions(t *testing.T) {
	t.Parallel()
	c := completerOf(t, "peers alice bob\ngroup left = bob\n")
	c.state = func(peer string) string { return peer + " is up" }
	for _, line := range []string{
		"", "lab ", "lab bootstrap ", "lab disk alice ", "lab chaos ", "lab kill ", "alice ", "alice tell ", "expect ",
		"expect at ", "expect all ", "expect all event ", "expect all members ", "expect all members alive ",
		"expect all agree on ", "expect all output ", "invariant ", "measure m ", "workload ", "retry alice ",
	} {
		offers, _ := c.complete(line)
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
	c := completerOf(t, "peers alice bob\n")
	var asked []string
	c.ask = func(peer, line string) ([]app.Suggestion, int) {
		asked = append(asked, peer+": "+line)
		return []app.Suggestion{{Text: "guest"}}, strings.LastIndexByte(line, ' ') + 1
	}
	const line = "retry bob within 5s tell g"
	offers, start := c.complete(line)
	if len(offers) != 1 || line[:start]+offers[0].Text != line+"uest" || !slices.Equal(asked, []string{"bob: tell g"}) {
		t.Errorf("got %v at %d after asking %q, want one question to bob, and his offer", offers, start, asked)
	}
}

func TestLimitsAreOffered(t *testing.T) {
	t.Parallel()
	c := completerOf(t, "peers a b c d\nrule pairs = member count jq true\n")
	for line, want := range map[string]string{
		"lab chaos kill at ": "most", "lab chaos at ": "b", "lab chaos kill at a at most 1 ": "down",
		"faults at most 1 down ": "recovery", "lab chaos kill keeping ": "pairs", "expect all satisfy ": "one-leader",
	} {
		offers, _ := c.complete(line)
		if !slices.ContainsFunc(offers, func(o app.Suggestion) bool { return o.Text == want }) {
			t.Errorf("%q: got %v, want %s among them", line, offers, want)
		}
	}
}

// TestKeywordsAsNames checks completion with peers that are named like keywords.
func TestKeywordsAsNames(t *testing.T) {
	t.Parallel()
	for _, word := range slices.DeleteFunc(completerOf(t, "peers zoe").Keywords, words.IsReserved) {
		c := completerOf(t, "peers zoe "+word+"\n")
		offers := func(line string) []string {
			found, _ := c.complete(line)
			return phrase.Each(found, func(o app.Suggestion) string { return o.Text })
		}
		if d := cmp.Diff(offers("zoe "), offers(word+" ")); d != "" {
			t.Errorf("offers after %s (-want +got):\n%s", word, d)
		}
	}
}
