package suite

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/testcoord/program"
)

func TestKindOfProgram(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		runner, src string
		want        program.Kind
	}{
		{"process", "env A = b\ncommand get = a\nn0 get\nn0 noop", program.Own},
		{"process", "program ./a --to $COORDINATOR\nn0 price set 5", program.Service},
		{"process", "program ./a\nenv TO = $COORDINATOR\ncommand noop key = b\nn0 noop x", program.Service},
		{"process", "program ./a\nlab kill n0", program.Node},
		{"process", "program ./a $PORT\nlab kill n0", program.Server},
		{"netns", "program ./a\nn0 call read", program.Node},
		{"process", "program ./a $PORT\ncommand execute = b\nn0 execute no script", program.Server},
		{"netns", "program ./a\nlab kill n0", program.Server},
		{"netns", "program ./a\nlab kill n0 silent", program.Server},
		{"netns", "program ./a\nexpect n0 metric net_sent_bytes_total > 0", program.Server},
		{"netns", "peers n0\nprogram ./a\nmeasure up rate net_sent_bytes_total for 1s", program.Server},
		{"netns", "peers n0\ninvariant all metric net_sent_bytes_total < 9\nprogram ./a", program.Server},
		{"netns", "peers n0 n1\nprogram ./a\ninvariant all agree on metric net_sent_bytes_total", program.Server},
		{"netns", "program ./a\nexpect n0 metric net_sent_bytes_total > 0\nn0 call read", program.Node},
		{"process", "program ./a $PORT\nready ./b\nlab kill n0", program.Server},
	} {
		s, err := Parse("x.lab", []byte(tt.src), Options{Table: table(), Runners: runners, Runner: tt.runner})
		if err != nil {
			t.Errorf("%q: %v", tt.src, err)
		} else if s.Program.Kind != tt.want {
			t.Errorf("%q with %s: got %s, want %s", tt.src, tt.runner, s.Program.Kind, tt.want)
		}
	}
}

// TestAbilitiesWaitForTheKind has programs that only the end of the suite makes servers or nodes.
func TestAbilitiesWaitForTheKind(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct{ runner, src, want string }{
		{"process", "link n0 up 1MB/s\nprogram ./a $PORT", `x.lab:2:1: the runner "process" cannot limit`},
		{"process", "program ./a $PORT\nlab loss 5%", `x.lab:3:5: for a server, the runner "process" cannot lose`},
		{"netns", "program ./a\nlab kill n0 silent\nn1 call read", "x.lab:3:13: a suite for a node cannot kill a peer silently"},
	} {
		_, err := Parse("x.lab", []byte("peers n0 n1\n"+tt.src), Options{Table: table(), Runners: runners, Runner: tt.runner})
		if err == nil || !strings.HasPrefix(err.Error(), tt.want) {
			t.Errorf("%q with %s: got %v, want %s", tt.src, tt.runner, err, tt.want)
		}
	}
}

func TestPlainChaosWaitsForTheKind(t *testing.T) {
	t.Parallel()
	const src = "peers n0 n1\nprogram ./a $PORT\nlab chaos for 1m"
	s, err := Parse("x.lab", []byte(src), Options{Table: table(), Runners: runners, Runner: "process"})
	if err != nil {
		t.Fatal(err)
	}
	if a, _ := s.Steps[0].Action.(*Chaos); strings.Join(kindNames(a.Kinds), " ") != "kill stop freeze" {
		t.Errorf("got the kinds %v, want none of the network", a.Kinds)
	}
}

func TestServerWithoutCommandsAtThePrompt(t *testing.T) {
	t.Parallel()
	s, err := Parse("x.lab", []byte("peers n0\nprogram ./a $PORT"), Options{Table: table(), Runners: runners, Runner: "process", Prompt: true})
	if err != nil || s.Program.Kind != program.Server {
		t.Errorf("got error %v or another kind, want a server", err)
	}
}

// TestMissingClients checks that a missing client is a mistake only if the run needs it.
func TestMissingClients(t *testing.T) {
	t.Parallel()
	files := map[string]string{"t.txt": "trace\n", "ready.lab": "ready absent\n"}
	for lines, want := range map[string]bool{
		"alice ok":                              false,
		"alice ok trace":                        false,
		"[netns] alice trace":                   false,
		"[netns] repeat 2\nalice trace\nend":    false,
		"[netns] alice execute t.txt\nalice ok": false,
		`[netns] workload register read "trace" write "trace"` + "\nalice ok": false,
		"include ready.lab\nready ok":                                         false,
		"command own = ./$SELF\nalice own":                                    false,
		"alice trace":                                                         true,
		"retry alice trace":                                                   true,
		"ready absent":                                                        true,
		"invariant all agree on trace":                                        true,
		"[netns] alice execute t.txt\nalice execute t.txt":                    true,
		"alice execute t.txt\n[netns] alice ok":                               true,
		`workload register read "trace" write "ok"`:                           true,
	} {
		src := "program a $PORT\ncommand ok = ok\ncommand trace = absent\npeers alice bob\n" + lines
		s, err := Parse("x.lab", []byte(src), Options{Table: table(), Runners: runners, Runner: "process", Read: reader(files)})
		if err != nil {
			t.Fatalf("%q: %v", lines, err)
		}
		err = s.FindPrograms(func(path string) error {
			return map[string]error{"absent": fs.ErrNotExist, "bob": fs.ErrNotExist}[filepath.Base(path)]
		})
		if (err != nil) != want || err == nil && slices.Contains(s.Programs(), "absent") {
			t.Errorf("%q: got error %v and the programs %q", lines, err, s.Programs())
		}
	}
}

func TestSeveralReadyLines(t *testing.T) {
	t.Parallel()
	for lines, want := range map[string]string{
		"ready a\nready b":              "[a b] 0s 0",
		"ready within 2s a\nready b":    "[a b] 32s 0",
		"ready GET http://a/ within 2m": "[GET http://a/] 2m0s 0",
		"ready a 'within' 2m":           "[a within 2m] 0s 0",
		"include common.lab\nready b":   "[b] 1m0s 1",
		"ready b\ninclude common.lab":   "[a] 1m0s 1",
	} {
		read := reader(map[string]string{"common.lab": "ready within 1m a"})
		s, err := Parse("x.lab", []byte("program a\npeers n0\n"+lines), Options{Table: table(), Read: read})
		if err != nil {
			t.Fatal(err)
		}
		probes := phrase.Each(s.Program.Ready, func(p program.Probe) program.Line { return p.Line })
		if got := fmt.Sprint(probes, s.Program.Within(), len(s.Notes)); got != want {
			t.Errorf("%q: got the lines, the limit and the number of notes %s, want %s", lines, got, want)
		}
	}
}

// TestVariablesKeepTheirMeaning checks that parameters and the variables of programs hide no others.
func TestVariablesKeepTheirMeaning(t *testing.T) {
	t.Parallel()
	s, err := parse("x.lab", "param key = k\nparam PORT = 1\nprogram a $PORT $HOST\ncommand get key HOST = b $key $HOST\nGROUP = left\nn0 get $GROUP x\n")
	if err != nil {
		t.Fatal(err)
	}
	get := s.Program.Commands[0].Line
	if got := s.Program.Start.String() + "; " + get.String(); got != "a 1 $HOST; b k $HOST" || !get.Has(program.Parameter("HOST")) {
		t.Errorf("got %s, want the values of the params, and HOST as a parameter of get", got)
	}
}

func TestWrongPrograms(t *testing.T) {
	t.Parallel()
	for src, want := range map[string]string{
		"program":                                             "incomplete line",
		"program a\nprogram b\nn0 call x":                     "program is already set in line 1",
		"program a $SEED\nn0 call x":                          "$SEED is not available in the suite header",
		"workload echo":                                       "the workload echo needs a Maelstrom node",
		"program a\npeers n0\nworkload ech":                   `"ech" is not a workload: use one of broadcast, echo`,
		"program a\npeers n0\nworkload echo rat 5":            `the workload echo has no setting "rat"`,
		"program a\npeers n0\nworkload echo rate":             "missing value for rate",
		"program a\npeers n0\nworkload echo rate much":        "the value must be a non-negative number",
		"program a\nn0 msg hello":                             `unknown command "msg"`,
		"program a\nexpect n0 members lost = 0":               `"members" cannot be checked`,
		"invariant views-agree\nprogram a\nready b\npeers n0": `"views-agree" cannot be checked`,
		"program a\nexpect n0 roster size = 0":                "is not passed $BOOTSTRAP",
		"program a\nready b\nn0 call read":                    "makes the program a server",
		"ready within 1m":                                     "incomplete line",
		"ready GET localhost":                                 "missing URL after GET",
		"ready http://localhost/":                             "missing HTTP method; example: GET http://localhost/",
		"ready within 1m a within 2m":                         `duplicate "within"`,
		"ready a | grep 'b c'":                                `sh -c "a | grep 'b c'"`,
		"ready GET http://a/ status 200":                      `"status" would be sent as the body of a GET`,
		"ready GET http://a/ -H":                              "invalid header; quote it",
		"ready GET http://a/ -H Key: 1":                       "invalid header; quote it",
		"ready POST http://a/ Cookie: a=1":                    `-H "Cookie: value"`,
		"ready POST http://a/ -d x":                           "unknown request option -d",
		"ready POST http://a/ 'x' -u me":                      "unknown request option -u",
		"command a = GET http://a/ within 2s":                 "alice within 2s a",
		"env A =":                                             "missing value",
		"env A=b":                                             "with spaces around =",
		"env A = b c":                                         "must be quoted",
		"program a\ncommand get key redis-cli":                "invalid command definition; for example",
		"program a\ncommand get = b\ncommand get = c":         "get",
		"program a\ncommand get key = b $kye":                 "unknown variable $kye",
		"program a\ncommand get key = b\nn0 get":              "KEY is missing",
	} {
		if _, err := parse("x.lab", src); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got error %v, want %q", src, err, want)
		}
	}
}

func TestWrongRequestIsOneMistake(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]string{
		"ready GET /health":                     "missing URL after GET",
		"command a = PUT /a":                    "missing URL after PUT",
		"ready get http://localhost:$PORT/ping": "missing; for an HTTP request, write GET",
	} {
		s, err := Parse("x.lab", []byte("program a $PORT\n"+line+"\nlab kill n0"), Options{Table: table(), Runners: runners, Runner: "process"})
		if err == nil {
			err = s.FindPrograms(func(path string) error { return map[string]error{"get": errors.New("missing")}[path] })
		}
		if errs, _ := errors.AsType[Errors](err); len(errs) != 1 || !strings.Contains(errs[0].Msg, want) {
			t.Errorf("%q: got %v, want only %q", line, err, want)
		}
	}
}

func TestNoteOfAParameterInSingleQuotes(t *testing.T) {
	t.Parallel()
	for action, want := range map[string]string{
		`POST http://x/ '{"msg":"$value"}'`:          "single quotes keep $value literal",
		`GET http://x/$value -H 'X-Value: ${value}'`: "single quotes keep $value literal",
		`sh -c 'echo $value'`:                        "its argument is appended",
		`POST http://x/ {"msg":"$value"}`:            "",
		`POST http://x/$value '{"$values":1}'`:       "",
		`sh -c 'value=$1; echo $value' sh`:           "",
		`jq -n --arg value $value '$value'`:          "",
	} {
		s, err := parse("x.lab", "peers alice\nprogram server\ncommand add value = "+action+"\nalice add 7")
		if err != nil {
			t.Fatalf("%s: %v", action, err)
		}
		if got := strings.Join(s.Notes, "\n"); !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%s: got the notes %q, want %q", action, got, want)
		}
	}
}
