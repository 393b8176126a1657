//go:build linux || darwin || freebsd || netbsd || openbsd

package term

import (
	"strings"
	"testing"
)

const ctrlR = "\x12"

// TestSearchAtATerminal checks that Ctrl-R replaces the prompt, and shows the newest line that
// contains the typed text.
func TestSearchAtATerminal(t *testing.T) {
	t.Parallel()
	s := start(t, "plain", 24, 80)
	s.ready()
	s.Send("say one\rmember info bob\rsay two\r")
	s.See("said <two>")
	s.ready()
	last := func(row string) {
		t.Helper()
		s.Until(row, func(screen string) bool { return strings.HasSuffix(screen, "\n"+row) })
	}
	s.Send("half a line" + ctrlR)
	last("(reverse-i-search)`': half a line")
	s.Send("say")
	last("(reverse-i-search)`say': say two")
	s.Send(ctrlR)
	last("(reverse-i-search)`say': say one")
	s.Send(ctrlR)
	last("(failed reverse-i-search)`say': say one")
	s.Send("\x1b") // Escape
	last("me (0 alive)> half a line")
	s.Send(ctrlR + "info\x07") // Ctrl-G
	last("me (0 alive)> half a line")
	s.Send(ctrlR + "info\x05 and more") // Ctrl-E takes the line
	last("me (0 alive)> member info bob and more")
	s.Send("\x15" + ctrlR + "o b\r") // Enter runs it
	s.Until("the command again", func(screen string) bool { return strings.Count(screen, "\ninfo bob") == 2 })
	s.ready()
	s.Send(ctrlR + "say\x03")
	last("me (0 alive)>")
	s.Send("quit\r")
	s.Ends(0)
}

func TestSearch(t *testing.T) {
	t.Parallel()
	lines := []string{"say one", "member info bob", "say two", "say two", "grüße an alle"}
	for _, tc := range []struct{ keys, want, prompt string }{
		{"say", "|say two", "(reverse-i-search)`say': "},
		{"say two", "|say two", "(reverse-i-search)`say two': "},
		{"say" + ctrlR, "|say one", "(reverse-i-search)`say': "}, // finds another line, not the same one again
		{"say" + ctrlR + " o", "|say one", "(reverse-i-search)`say o': "},
		{"say" + ctrlR + "\x7f", "|say two", "(reverse-i-search)`sa': "},
		{"info", "member |info bob", "(reverse-i-search)`info': "},
		{"ße", "grü|ße an alle", "(reverse-i-search)`ße': "},
		{"infox", "member |info bob", "(failed reverse-i-search)`infox': "},
		{"infox\x7f", "member |info bob", "(reverse-i-search)`info': "},
		{"i\x7f", "typed|", "(reverse-i-search)`': "},
		{ctrlR, "typed|", "(reverse-i-search)`': "},
	} {
		e := at("typed|")
		s := &historySearch{lines: lines, typed: e.Document()}
		keys, _ := splitKeys([]byte(tc.keys), true)
		for _, key := range keys {
			if goesOn, taken := s.press(e, key); !goesOn || !taken {
				t.Errorf("%q ended the search", key)
			}
		}
		if e.marked() != tc.want || s.prompt() != tc.prompt {
			t.Errorf("%q: %s%s; want %s%s", tc.keys, s.prompt(), e.marked(), tc.prompt, tc.want)
		}
	}
}
