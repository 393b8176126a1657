package console

import (
	"bytes"
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/command"
)

// TestSplitIntoCommands checks where a ; separates commands at a prompt and in a script. In -e,
// every ; outside quotes separates commands.
func TestSplitIntoCommands(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		line string
		want []string
	}{
		{"member list", []string{"member list"}},
		{"member list; fail;", []string{"member list", " fail", ""}},
		{"member list;;fail", []string{"member list", "", "fail"}},
		{"member info 'a;b'; fail", []string{"member info 'a;b'", " fail"}},
		{"echo see you ;)", []string{"echo see you ;)"}},
		{"echo see you ;) ; member list", []string{"echo see you ;) ", " member list"}},
		{"echo I came; I saw", []string{"echo I came; I saw"}},
		{"echo hello; member list; echo bye", []string{"echo hello", " member list", " echo bye"}},
		{"echo hello; x = 5", []string{"echo hello", " x = 5"}},
		{"echo hello;", []string{"echo hello", ""}},
		{"echo; fail", []string{"echo", " fail"}},
		{"x = echo a; b", []string{"x = echo a; b"}},
		{"shell a; echo b", []string{"shell a; echo b"}},
		{"member list | a; echo b", []string{"member list | a; echo b"}},
		{"time shell a; echo b", []string{"time shell a; echo b"}},
		{"say I came; I saw; say bye", []string{"say I came; I saw", " say bye"}}, // an alias of echo
	} {
		s, _ := newTestBackend(t)
		s.aliases = map[string]string{"say": "echo"}
		texts := func(always bool) (out []string) {
			for _, p := range s.split(tc.line, always) {
				if tc.line[p.at:p.at+len(p.text)] != p.text {
					t.Errorf("%q: the command %q does not begin at byte %d", tc.line, p.text, p.at)
				}
				out = append(out, p.text)
			}
			return out
		}
		if d := cmp.Diff(tc.want, texts(false)); d != "" {
			t.Errorf("%q (-want +got):\n%s", tc.line, d)
		}
		if d := cmp.Diff(command.Syntax(nil).SplitCommands(tc.line), texts(true)); d != "" {
			t.Errorf("%q in -e (-want +got):\n%s", tc.line, d)
		}
	}
}

func TestExecuteSeveralCommands(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct{ text, out, err string }{
		{"echo one; echo two", "one\ntwo\n", ""},
		{"echo one; fail; echo two", "one\n", "it failed"},
		{"echo 'one\ntwo' three", "one\ntwo three\n", ""},
		{"member info \\\nbob", "name  bob\n", ""},
		{"echo one\necho two", "one\ntwo\n", ""}, // such as an edited line from the history
		{"echo #1; echo #2", "#1\n#2\n", ""},
		{" # it's; fail", "", ""}, // pasted from a script
	} {
		s, _ := newTestBackend(t)
		var out bytes.Buffer
		o := s.Execute(context.Background(), tc.text, &out)
		if out.String() != tc.out || message(o.Err) != tc.err {
			t.Errorf("%q: printed %q, error %v; want %q, %q", tc.text, out.String(), o.Err, tc.out, tc.err)
		}
	}
}

func TestUnfinished(t *testing.T) {
	t.Parallel()
	s, _ := newTestBackend(t)
	for text, want := range map[string]bool{
		"": false, "echo one": false, "echo it's": false, `echo "one"`: false, `echo C:\\`: false, "member info ${x": false,
		"echo 'one": true, `echo "one`: true, `echo text="one`: true, `echo one \`: true, "echo 'one\ntwo": true, "echo 'one\ntwo'": false,
		"echo one; echo 'two": true, "# say 'one": false,
	} {
		if got := s.Unfinished(text); got != want {
			t.Errorf("Unfinished(%q) = %v, want %v", text, got, want)
		}
	}
}

func TestCompleteTheLastCommand(t *testing.T) {
	t.Parallel()
	s, _ := newTestBackend(t)
	for _, line := range []string{"member info al", "echo one; member info al", "echo 'one\ntwo' three\nmember info al"} {
		offers, start := s.Complete(context.Background(), line, len(line))
		found := slices.ContainsFunc(offers, func(o app.Suggestion) bool { return o.Text == "alice" })
		if !found || start != strings.LastIndexByte(line, ' ')+1 {
			t.Errorf("%q: got offers %v from byte %d, want alice in place of the last word", line, offers, start)
		}
	}
}
