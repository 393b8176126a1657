package console

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/testkit/need"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

// run executes lines in a new session and returns its output and its error.
func run(t *testing.T, lines ...string) (out string, err error) {
	t.Helper()
	s, _ := newTestBackend(t)
	var b bytes.Buffer
	err = s.RunScript(context.Background(), "s", strings.NewReader(strings.Join(lines, "\n")), &b)
	return b.String(), err
}

func TestSessionLines(t *testing.T) {
	t.Parallel()
	need.Unix(t, "shell and /dev/null")
	for _, tt := range []struct {
		name, script, out, err string
	}{
		{"variable", "set x 5\necho $x ${x}y '$x' \"<$x>\" \"\\$x\" 5$", "5 5y $x <5> $x 5$\n", ""},
		{"a value stays one word", "x = \"two words\"\nmember info $x", "name  two words\n", ""},
		{"a value that begins with -- is not a flag", "set x --format\nmember info $x", "name  --format\n", ""},
		{"captured text", "x = echo a b\necho $x", "a b\n", ""},
		{"captured table", "x = member list\necho $x", "[{\"name\":\"alice\"},{\"name\":\"bob\"}]\n", ""},
		{"captured number", "set x 1\ny = $x\necho $y", "1\n", ""},
		{"captured command without a result", "x = sleep 0\necho \"<$x>\"", "<>\n", ""},
		{"captured failure", "x = fail", "", "s:1:1: it failed"},
		{"text may begin with =", "echo = x", "= x\n", ""},
		{"unset", "set x 5\nunset x\necho $x", "", "s:3:6: unknown variable $x; set x VALUE creates it, and '$x' is text"},
		{"a misspelt variable", "set name bob\necho $namme", "", "s:2:6: unknown variable $namme; did you mean $name?"},
		{"set lists options and variables", "set x 5\nset\nset x\nset output", "NAME        VALUE  KIND\noutput      table  option\npager       off    option\ntimestamps  off    option\ntiming      off    option\nx           5      variable\n5\ntable\n", ""},
		{"error columns refer to the typed line", "set x 12345678\nmember info $x more", "", `s:2:16: member info: unexpected "more"`},
		{"json", "set output json\nmember list\nmember info bob\necho 'a \"b\"'", "[{\"name\":\"alice\"},{\"name\":\"bob\"}]\n{\"name\":\"bob\"}\n\"a \\\"b\\\"\"\n", ""},
		{"jsonl", "set output jsonl\nmember list", "{\"name\":\"alice\"}\n{\"name\":\"bob\"}\n", ""},
		{"yaml", "set output yaml\nmember list\necho yes", "---\n- name: alice\n- name: bob\n---\n\"yes\"\n", ""},
		{"progress is not part of the result", "set output json\nflood 3", "", ""},
		{"misspelt value of an option", "set output jsn", "", `s:1:1: output: "jsn" is not one of table, json, jsonl, yaml; did you mean "json"?`},
		{"an option is no variable", "output = json", "", "s:1:1: output is an option; to change it: set output VALUE"},
		{"an invalid name", "set a-b 1", "", `s:1:1: "a-b" cannot be a variable`},
		{"alias", "alias ml = member list\nml\nalias\nalias ml\nunalias ml\nml", "NAME\nalice\nbob\nNAME  LINE\nml    member list\nmember list\n", `s:6:1: unknown command "ml"`},
		{"alias with arguments", "alias i member info\nset who bob\ni $who\ni $who --format=lang", "name  bob\n", "s:4:1: member info: format: \"lang\""},
		{"alias in watch and time", "alias i member info\nwatch -n 100ms -c 1 i a > /dev/null\ntime i a > /dev/null", "", ""},
		{"an alias reads its variables at each use", "alias e echo $x\nset x 1\ne\nset x 2\ne more", "1\n2 more\n", ""},
		{"alias of itself", "alias a = a", "", "s:1:1: the alias leads to itself"},
		{"aliases of each other", "alias a = b\nalias b = a", "", "s:2:1: the alias leads to itself"},
		{"aliases of each other with time and watch", "alias a = time b\nalias b = watch a", "", "s:2:1: the alias leads to itself"},
		{"an alias may begin with its own name", "alias member = member list\nmember", "NAME\nalice\nbob\n", ""},
		{"an alias cannot replace a command", "alias echo = fail", "", `s:1:1: "echo" is already a command`},
		{"two-word commands win over an alias", "alias member = echo alias\nmember info bob\nmember more", "name  bob\nalias more\n", ""},
		{"unalias an unknown name", "unalias x", "", `s:1:1: there is no alias "x"`},
		{"a quoted word is a value", "x = \"quit\"\necho $x", "quit\n", ""},
		{"set takes a =", "set x = 5\necho $x", "5\n", ""},
		{"a value after a -", "set x 'a \"b'\necho -$x", "-a \"b\n", ""},
		{"watch repeats the command time", "watch -n 100ms -c 2 time part > /dev/null", "", ""},
		{"pipe", "member list | tr a-z A-Z | head -2", "NAME\nALICE\n", ""},
		{"a shell function named jq gets a table", "member list | jq() { cat; }; jq .", "NAME\nalice\nbob\n", ""},
		{"a failing pipe", "member list | exit 3", "", "s:1:1: exit 3: exit status 3"},
		{"variables for the shell", "set x 5\nmember info a | read l; echo $x $l", "5 name a\n", ""},
		{"a message may contain | and >", "echo a | b > c", "a | b > c\n", ""},
		{"a | in quotes is text", "member info '|'", "name  |\n", ""},
		{"a | without blanks", "member list|cat", "", `s:1:8: put blanks around the | in "list|cat"`},
		{"a > without a blank", "member list >f", "", `s:1:13: put blanks around the > in ">f"`},
		{"no command before |", "| cat", "", `s:1:1: unknown command "|"; help lists`},
		{"no shell command after |", "member list |", "", "s:1:14: a shell command is missing after |"},
		{"no file after >", "member list >", "", "s:1:14: a file name is missing after >"},
		{"two file names after >", "member list > a b", "", "s:1:17: unexpected b after the file"},
		{"a file in a directory that does not exist", "member list > /nowhere/at/all", "", "s:1:1: open /nowhere/at/all: no such file or directory"},
		{"captured and redirected", "x = member list > y", "", "s:1:17: the result already goes into a variable"},
		{"empty assignment", "x = ", "", "s:1:5: a command or a value is missing after x ="},
		{"watch", "watch -n 100ms -c 2 member list > /dev/null", "", ""},
		{"watch an unknown command", "watch membr list", "", `s:1:1: unknown command "membr"`},
		{"watch too fast", "watch -n 1ms member list", "", "s:1:1: watch: --every 1ms is too short; the minimum is 100ms"},
		{"shell", "set x 5\nshell echo $x \"a   b\"; exit 4", "5 a   b\n", "s:2:1: shell: exit status 4"},
		{"text output in a variable and in a pipe", "x = shell echo one; echo two\necho \"<$x>\"\npart | tr a-z A-Z", "<one\ntwo>\nPART OF A LINE", ""},
		{"shell too slow", "shell --timeout 100ms sleep 60", "", "s:1:1: shell: stopped after the timeout of 100ms"},
		{"shell without a script", "shell", "", "s:1:6: shell: SCRIPT is missing"},
		{"mute alone shows its state", "mute\nmute on\nmute\nmute off\nmute", "mute       off\nnot_shown  0\nmute       on\nnot_shown  0\nmute       off\nnot_shown  0\n", ""},
		{"events alone shows its state", "events", "events  off\nkinds\n", ""},
		{"a console without events", "events on", "", "s:1:1: this console has no events"},
		{"a ${ that is not closed", "set x ${y", "", "s:1:7: this ${ is never closed"},
		{"a quote that is not closed", "echo \"a", "", "s:1:6: this \" is never closed"},
		{"a binary file", "\x7fELF\x02", "", "s:1:1: control character U+007F in the line"},
		{"a misspelt flag", "watch --evry 2s member list", "", `s:1:7: watch: unknown flag "--evry"; did you mean "--every"?`},
		{"missing file", "execute no.such", "", "s:1:1: open no.such: no such file or directory"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			out, err := run(t, tt.script)
			if d := cmp.Diff(tt.out, out); d != "" {
				t.Error(d)
			}
			if got := message(err); !strings.HasPrefix(got, tt.err) || tt.err == "" && got != "" {
				t.Errorf("error %q, want %q", got, tt.err)
			}
		})
	}
}

// TestResultsInFiles checks that redirection replaces a file only if the command succeeds.
func TestResultsInFiles(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "out put")
	read := func() string {
		b, err := os.ReadFile(path)
		if err != nil {
			return err.Error()
		}
		return string(b)
	}
	for _, step := range []struct{ line, want, err string }{
		{"fail > $f", "open " + path + ": " + syscall.ENOENT.Error(), "it failed"},
		{"member list > $f", "NAME\nalice\nbob\n", ""},
		{"member info bob > $f", "name  bob\n", ""},
		{"fail > $f", "name  bob\n", "it failed"},
		{"member info carol >> $f", "name  bob\nname  carol\n", ""},
		{"time member info bob > $f", "name  bob\n", ""},
		{"set output json; member list > $f", "[{\"name\":\"alice\"},{\"name\":\"bob\"}]\n", ""},
	} {
		s, _ := newTestBackend(t)
		if err := s.setVariable("f", command.Variable{Text: path}); err != nil {
			t.Fatal(err)
		}
		var out bytes.Buffer
		err := s.RunLines(context.Background(), "-e", step.line, &out)
		if !strings.Contains(message(err), step.err) || step.err == "" && err != nil || read() != step.want {
			t.Errorf("%s: error %v, want %q; the file has %q, want %q", step.line, err, step.err, read(), step.want)
		}
	}
}

func TestScriptsKeepGoing(t *testing.T) {
	t.Parallel()
	_, exec := newTestBackend(t)
	var out, notes bytes.Buffer
	s := NewSession(SessionConfig{Engine: exec, Output: NewOutput(&out, &notes), KeepGoing: true})
	defer s.Close()
	err := s.RunScript(context.Background(), "s", strings.NewReader("fail\necho one\n  ehco two\necho three\nquit\nfail"), &out)
	if message(err) != "s: 2 lines failed" || out.String() != "one\nthree\n" {
		t.Errorf("the script returned error %v and printed %q", err, out.String())
	}
	if err := s.RunLines(context.Background(), "-e", "fail; quit", &out); message(err) != "-e: 1 line failed" {
		t.Error("fail; quit returned", err)
	}
	inner := testfile.Temp(t, "inner", "fail\nquit\n")
	if err := s.RunLines(context.Background(), "-e", "execute "+inner+"; echo never", &out); message(err) != "-e: 1 line failed" || strings.Contains(out.String(), "never") {
		t.Errorf("a script that executes fail and quit returned error %v and printed %q", err, out.String())
	}
	want := "s:1:1: it failed\ns:3:3: unknown command \"ehco two\"; did you mean \"echo\"?\n"
	if got := notes.String(); !strings.HasPrefix(got, "s:1:1: it failed\ns:3:3: unknown command") {
		t.Errorf("notes %q, want %q", got, want)
	}
}

func TestMute(t *testing.T) {
	t.Parallel()
	_, exec := newTestBackend(t)
	var out bytes.Buffer
	o := NewOutput(&bytes.Buffer{}, &out)
	s := NewSession(SessionConfig{Engine: exec, Output: o})
	defer s.Close()
	o.Println("one")
	for _, line := range []string{"mute on", "echo result", "mute off"} {
		if line == "mute off" {
			o.Println("two")
			o.Println("three")
		}
		if got := s.Execute(context.Background(), line, &out); got.Err != nil {
			t.Fatal(got.Err)
		}
	}
	o.Println("four")
	if got, want := out.String(), "one\nresult\nlines not shown: 2\nfour\n"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
}

// TestWatchInTime checks that watch repeats at the given interval, and ends without an error when
// its context ends.
func TestWatchInTime(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s, _ := newTestBackend(t)
		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
		defer cancel()
		var out bytes.Buffer
		o := s.Execute(ctx, "watch -n 2s member info bob", &out)
		if o.Err != nil || strings.Count(out.String(), "name  bob\n") != 3 || strings.Count(out.String(), "every 2s: member info bob") != 3 {
			t.Errorf("error %v, output %q; want no error and three results", o.Err, out.String())
		}
	})
}

func TestSessionComplete(t *testing.T) {
	t.Parallel()
	s, _ := newTestBackend(t)
	for _, line := range []string{"set who bob", "set whom carol", "alias ml = member info", "alias t = time"} {
		if o := s.Execute(context.Background(), line, &bytes.Buffer{}); o.Err != nil {
			t.Fatal(o.Err)
		}
	}
	for _, tt := range []struct {
		line  string
		want  []string
		start int
	}{
		{"echo $wh", []string{"$who", "$whom"}, 5},
		{"echo <$who", []string{"<$who", "<$whom"}, 5},
		{"echo ${whom", []string{"${whom}"}, 5},
		{"echo '$wh", nil, 5},
		{"m", []string{"ml", "member", "mute"}, 0},
		{"ml al", []string{"alice"}, 3},
		{"ml --f", []string{"--format"}, 3},
		{"t m", []string{"ml", "member", "mute"}, 2},
		{"t ml al", []string{"alice"}, 5},
		{"unset wh", []string{"who", "whom"}, 6},
		{"unalias ", []string{"ml", "t"}, 8},
		{"x = member li", []string{"list"}, 11},
		{"x = mem", []string{"member"}, 4},
		{"watch mem", []string{"member"}, 6},
		{"watch member in", []string{"info"}, 13},
		{"watch -n 1s member info al", []string{"alice"}, 24},
		{"watch -", []string{"--count", "--every"}, 6},
		{"time watch member info al", []string{"alice"}, 23},
		{"set out", []string{"output"}, 4},
		{"set output js", []string{"json", "jsonl"}, 11},
		{"set timing ", []string{"off", "on"}, 11},
		{"set x ", nil, 6},
		{"events on kind=jo", []string{"kind=joined"}, 10},
		{"help memb", []string{"member"}, 5},
		{"help member li", []string{"list"}, 12},
		{"help member list ", nil, 17},
	} {
		offers, start := s.Complete(context.Background(), tt.line, len(tt.line))
		var got []string
		for _, o := range offers {
			got = append(got, o.Text)
		}
		if d := cmp.Diff(tt.want, got); d != "" || start != tt.start {
			t.Errorf("%q: completions start at %d, want %d (-want +got):\n%s", tt.line, start, tt.start, d)
		}
	}
}

// TestValueNearACommand checks that a value that looks like a misspelt command is still text, but
// the console asks whether a command was meant. If a program reads the results, the question goes
// to standard error.
func TestValueNearACommand(t *testing.T) {
	t.Parallel()
	_, exec := newTestBackend(t)
	var out, notes bytes.Buffer
	s := NewSession(SessionConfig{Engine: exec, Output: NewOutput(&out, &notes)})
	defer s.Close()
	script := "n = grops\nset x grops\nm = 'grops'\nm = $x\nm = red\nset m grops\n"
	if err := s.RunScript(context.Background(), "s", strings.NewReader(script), &out); err != nil || out.Len() > 0 {
		t.Errorf("output %q, error %v; want neither", out.String(), err)
	}
	if got, want := notes.String(), "n is now the text \"grops\"; did you mean the command \"groups\"?\n"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
}
