//go:build linux || darwin || freebsd || netbsd || openbsd

package term

import (
	"strings"
	"testing"
)

// TestTextFitsIntoTheWindow checks that text, errors and tables wrap between words, and further
// rows are indented.
func TestTextFitsIntoTheWindow(t *testing.T) {
	t.Parallel()
	s := start(t, "plain", 30, 44)
	s.ready()
	for _, tt := range []struct{ line, want string }{
		{"say the quick brown fox jumps over the lazy dog", "said <the quick brown fox jumps over the\n  lazy dog>\n"},
		{"sleep soon", "error: sleep: duration: \"soon\" is not a\n  duration such as 300ms, 1.5s or 2m; usage:\n  sleep [DURATION]\n"},
		{"help quit", "quit\n  leave the group and exit; in a remote\n  console, only the console exits\n"},
		{"quit ?", "quit\n  leave the group and exit; in a remote\n  console, only the console exits\n"},
		{"groups", "\ncli          events, help, set, unset,\n  alias, unalias, mute, watch, time,\n  history, clear, groups\n"},
	} {
		s.Send("clear\r")
		s.Until("an empty window", func(screen string) bool { return screen == "me (0 alive)>" })
		s.Send(tt.line + "\r")
		s.See(tt.want)
		s.ready()
	}
	s.Resize(30, 30)
	s.Send("say the quick brown fox jumps over the lazy dog\r")
	s.See("said <the quick brown fox\n  jumps over the lazy dog>\n")
	s.Send("quit\r")
	s.Ends(0)
}

// TestJSONAtATerminal checks that JSON is indented for people and on one line for programs. It is
// never wrapped, so that people can copy it.
func TestJSONAtATerminal(t *testing.T) {
	t.Parallel()
	s := start(t, "plain", 60, 44)
	s.ready()
	s.Send("set output json\rmute\r")
	s.See("\n{\n  \"mute\": \"off\",\n  \"not_shown\": 0\n}\n")
	s.Send("mute | cat\r")
	s.See("\n{\"mute\":\"off\",\"not_shown\":0}\n")
	text := strings.Repeat("word ", 20)
	s.Send("echo " + text + "\r")
	s.UntilOutput("the text on one line", func(output string) bool { return strings.Contains(output, `"`+strings.TrimSpace(text)+`"`) })
	s.Send("quit\r")
	s.Ends(0)
}
