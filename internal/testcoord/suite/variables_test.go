package suite

import (
	"errors"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"peerlab.example/peerlab/internal/testkit/need"
)

func TestParams(t *testing.T) {
	t.Parallel()
	const src = "param n = 2\npeers p[1..$n]\nalice = p1\nrepeat $n as i\n  p$i noop\nend\nsection \"$n peers\"\n"
	parse := func(params map[string]string) (*Suite, error) {
		return Parse("x.lab", []byte(src), Options{Table: table(), Runners: runners, Params: params})
	}
	s, err := parse(map[string]string{"n": "5"})
	if err != nil || len(s.Peers) != 5 || s.Params[0].Value != "5" {
		t.Errorf("with n=5: got %+v and error %v, want 5 peers", s, err)
	}
	if _, err := parse(map[string]string{"m": "5"}); err == nil || !strings.Contains(err.Error(), `unknown param "m"; the suite has n`) {
		t.Error("the error for the unknown param m does not list the params:", err)
	}
	if _, err := parse(map[string]string{"n": "many"}); err == nil || !strings.Contains(err.Error(), "x.lab:2:7") {
		t.Error("the error for n=many does not point to x.lab:2:7:", err)
	}
	if _, err := parse(map[string]string{"n": "60000"}); err == nil {
		t.Error("too many peers are accepted")
	}
}

func TestInclude(t *testing.T) {
	t.Parallel()
	need.Unix(t, "path separator")
	files := map[string]string{
		"lib/start.lab": "suite \"another\"\ntimeout 1h\npeers alice bob\nall init\ninclude \"more.lab\"\n",
		"lib/more.lab":  "alice noop\n",
		"lib/wrong.lab": "alice mesg\n\nrepeat 2\n",
		"self.lab":      "include self.lab\n",
		"one.lab":       "include two.lab\n",
		"two.lab":       "include one.lab\n",
		"bomb.lab":      "include b1.lab\ninclude b1.lab\n",
		"b1.lab":        "include b2.lab\ninclude b2.lab\n", "b2.lab": "include b3.lab\ninclude b3.lab\n",
		"b3.lab": "include b4.lab\ninclude b4.lab\n", "b4.lab": "include b5.lab\ninclude b5.lab\n",
		"b5.lab": "include b6.lab\ninclude b6.lab\n", "b6.lab": "include b7.lab\ninclude b7.lab\n",
		"b7.lab": "include b8.lab\n", "b8.lab": "include b9.lab\n", "b9.lab": "alice noop\n",
	}
	parse := func(src string) (*Suite, error) {
		return Parse("main.lab", []byte(src), Options{Table: table(), Runners: runners, Read: reader(files)})
	}
	s, err := parse("suite mine\ninclude lib/start.lab\nrepeat 2\ninclude lib/more.lab\nend\n")
	if err != nil {
		t.Fatal(err)
	}
	if s.Name != "mine" || s.Timeout != 0 || s.Lines != 3 || s.Steps[1].File != "lib/more.lab" || s.Steps[2].Body[0].Line != 1 || s.Steps[2].File != "" {
		t.Errorf("got %+v, want the header of the suite, and the file and line of each included step", s)
	}
	more := []byte(files["lib/more.lab"])
	if d := cmp.Diff([][]byte{[]byte(files["lib/start.lab"]), more, more}, s.Sources[1:]); d != "" {
		t.Errorf("sources of the included files (-want +got):\n%s", d)
	}
	// An included file may repeat peers and params. The params of the suite take precedence.
	files["lib/head.lab"] = "suite another\npeers alice\nparam n = 3\nparam m = 4\nalice echo $n $m\n"
	if s, err = parse("param n = 5\npeers alice bob\nalice noop\ninclude lib/head.lab\nbob noop\n"); err != nil {
		t.Fatal(err)
	}
	if len(s.Peers) != 2 || len(s.Params) != 2 || lineOf(t, s.Steps[1]) != "echo 5 4" {
		t.Errorf("got %+v, want 2 peers, 2 params and the command echo 5 4", s)
	}
	for src, want := range map[string]string{
		"alice noop\ninclude lib/more.lab\nsuite late\n": "main.lab:3:1: \"suite\" must come before the first step\n    suite late\n    ^",
		"include lib/wrong.lab\nalice mesg\nend\n": "lib/wrong.lab:1:7: unknown command \"mesg\"; did you mean \"msg\"? (included at main.lab:1)\n    alice mesg\n          ^\n" +
			"lib/wrong.lab:3:1: this repeat block has no \"end\" (included at main.lab:1)\n    repeat 2\n    ^\n" +
			"main.lab:2:7: unknown command \"mesg\"; did you mean \"msg\"?\n    alice mesg\n          ^\n" +
			"main.lab:3:1: unexpected \"end\": no block is open\n    end\n    ^",
		"include self.lab\n":         "self.lab:1:9: self.lab includes itself (included at main.lab:1)\n    include self.lab\n            ^",
		"include one.lab\n":          "two.lab:1:9: one.lab includes itself (included at one.lab:1)\n    include one.lab\n            ^",
		"alice noop\ninclude no.lab": "main.lab:2:9: no.lab: file does not exist\n    include no.lab\n            ^",
	} {
		if _, err := parse(src); err == nil || err.Error() != want {
			t.Errorf("%q:\n%v\nwant\n%s", src, err, want)
		}
	}
	_, err = parse("include bomb.lab\n")
	var errs Errors
	if !errors.As(err, &errs) || len(errs) > maxErrors+1 {
		t.Errorf("got %v, want at most %d errors", err, maxErrors+1)
	}
}

func TestRunWithoutAnAbility(t *testing.T) {
	t.Parallel()
	opt := Options{Table: table(), Runners: runners, Runner: "attach", Lacks: func(a Ability) error { return errors.New("this run cannot " + string(a)) }}
	_, err := Parse("x.lab", []byte("alice noop\nlab bootstrap stop\nlab freeze alice\n[process] lab bootstrap stop\n"), opt)
	for _, want := range []string{"x.lab:2:5: this run cannot control the bootstrap service", `x.lab:3:5: the runner "attach" cannot freeze a peer`} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("no %q in %v", want, err)
		}
	}
	if errs := (Errors)(nil); !errors.As(err, &errs) || len(errs) != 2 {
		t.Errorf("got %v, want 2 errors", err)
	}
}

func TestRunnerCannot(t *testing.T) {
	t.Parallel()
	for src, want := range map[string]string{
		"lab clock alice +5s":                           `the runner "process" cannot set a peer's clock; write [sim] before the line to skip it there`,
		"[process] lab clock alice +5s":                 "cannot set",
		"[sim] lab clock alice +5s":                     "",
		"[!process] repeat 1\nlab clock alice +5s\nend": "",
		"[linux] lab clock alice +5s":                   "cannot set",
		"[!linux] lab clock alice +5s":                  "",
		"[root] lab clock alice +5s":                    "",
		"lab kill alice":                                "",
	} {
		_, err := Parse("x.lab", []byte("peers alice\n"+src+"\nalice noop"), Options{Table: table(), Runners: runners, Runner: "process", Facts: []string{"linux"}})
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got error %v, want %q", src, err, want)
		}
	}
	_, err := Parse("x.lab", []byte("program ./server\ncommand hello = ./hello\nalice hello"), Options{Table: table(), Runners: runners, Runner: "process"})
	const want = `x.lab:1:1: the runner "process" cannot run a server with fixed ports; use --runner netns`
	if errs := (Errors)(nil); !errors.As(err, &errs) || len(errs) != 1 || errs[0].Error() != want {
		t.Errorf("got %v, want only %s", err, want)
	}
	_, err = Parse("x.lab", []byte("alice noop\nlab kill alice"), Options{Table: table(), Runners: runners, Runner: "attach"})
	var errs Errors
	if !errors.As(err, &errs) || len(errs) != 1 || errs[0].Line != 2 || !strings.Contains(errs[0].Msg, "write [!attach] before the line") {
		t.Errorf("got %v, want 1 error in line 2, with a hint for the runner", err)
	}
}
