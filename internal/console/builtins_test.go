package console

import (
	"bytes"
	"context"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestBuiltins(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		line, out, err string
	}{
		{"help member list", "member list\n  list the members\n\nexample\n  member list\n", ""},
		{"help memberlist", "member list\n  list the members\n\nexample\n  member list\n", ""},
		{"help exit", "quit\n  leave the group and exit; in a remote console, only the console exits\n\nexample\n  quit\naliases\n  exit\n", ""},
		{"help mebmer", "", `there is no command or group "mebmer"; did you mean "member"?`},
		{"nothing-like-it", "", `unknown command "nothing-like-it"; help lists the commands`},
		{"member nothing-like-it", "", `unknown command "member nothing-like-it"; help member lists the commands`},
		{"help nothing-like-it", "", `there is no command or group "nothing-like-it"; help all lists them`},
		{"echo it's   'a  b'", "it's a  b\n", ""},
		{"echo", "\n", ""},
		{"echo --flag -x", "--flag -x\n", ""},
		{"history", "", "only a prompt has a history"},
	} {
		b, _ := newTestBackend(t)
		var out bytes.Buffer
		o := b.Execute(context.Background(), tc.line, &out)
		if diff := cmp.Diff(tc.out, out.String()); diff != "" {
			t.Errorf("%s:\n%s", tc.line, diff)
		}
		if !strings.HasPrefix(message(o.Err), tc.err) || tc.err == "" && o.Err != nil {
			t.Errorf("%s: error %q, want %q", tc.line, message(o.Err), tc.err)
		}
	}
}

func TestHelpOfAll(t *testing.T) {
	t.Parallel()
	b, exec := newTestBackend(t)
	help := func(of string) string {
		var out bytes.Buffer
		if o := b.Execute(context.Background(), "help "+of, &out); o.Err != nil {
			t.Errorf("help %s: %v", of, o.Err)
		}
		return out.String()
	}
	all := help("all")
	for _, s := range exec.Table.Specs() {
		if !strings.Contains(all, s.Summary) {
			t.Errorf("help does not mention %s", s.Name)
		}
		if !strings.Contains(help(s.Name), s.Example) {
			t.Errorf("help %s has no example", s.Name)
		}
		if _, err := exec.Table.Parse(s.Example); err != nil {
			t.Errorf("the example of %s: %v", s.Name, err)
		}
	}
	if got := help("member"); !strings.Contains(got, "member list") || strings.Contains(got, "echo") {
		t.Errorf("help member: got %q, want only the commands of this group", got)
	}
}

// TestWaysToAskForHelp checks that help without a name shows only the everyday commands, and that
// all ways to ask for help on a command show the same text.
func TestWaysToAskForHelp(t *testing.T) {
	t.Parallel()
	b, _ := newTestBackend(t)
	run := func(line string) string {
		var out bytes.Buffer
		if o := b.Execute(context.Background(), line, &out); o.Err != nil {
			t.Errorf("%s: %v", line, o.Err)
		}
		return out.String()
	}
	first := run("help")
	for _, want := range []string{"events [on|off]", "quit", "help COMMAND explains", "help GROUP lists", "Groups: member, "} {
		if !strings.Contains(first, want) {
			t.Errorf("%q is not in\n%s", want, first)
		}
	}
	if strings.Contains(first, "unalias") {
		t.Errorf("help lists unalias, which is not an everyday command:\n%s", first)
	}
	for line, same := range map[string]string{
		"?": "help", "/?": "help", "? member list": "help member list",
		"member list --help": "help member list", "member list -h": "help member list", "memberlist ?": "help member list",
		"member info --format long --help": "help member info", "echo --help": "help echo", "watch --help": "help watch",
		"member --help": "help member", "member ?": "help member", "log -h": "help log", "help ?": "help help", "quit --help": "help quit",
	} {
		if got, want := run(line), run(same); got != want {
			t.Errorf("%s shows\n%s\nbut %s shows\n%s", line, got, same, want)
		}
	}
	for line, want := range map[string]string{
		"echo ?": "?\n", "echo are you -h": "are you -h\n", `echo "--help"`: "--help\n", "echo what is --help": "what is --help\n",
	} {
		if got := run(line); got != want {
			t.Errorf("%s shows %q, want %q", line, got, want)
		}
	}
}
