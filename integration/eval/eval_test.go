// Package eval tests Go at the prompt with real peers and real libraries.
package eval

import (
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"peerlab.example/peerlab/integration/program"
	"peerlab.example/peerlab/internal/console/term/ptytest"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

// world is the path of the program.
type world string

func TestEval(t *testing.T) {
	w := world(program.Build(t, "world"))
	for name, test := range map[string]func(*testing.T){
		"suites": w.suites, "scripts": w.scripts, "prompt": w.prompt, "remote": w.remote, "lab": w.lab,
	} {
		t.Run(name, test)
	}
}

func (w world) command(t *testing.T, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(t.Context(), string(w), args...)
	cmd.Env = append(cmd.Environ(), "XDG_STATE_HOME="+t.TempDir(), "TERM=xterm")
	return cmd
}

// check runs the program. want is a regular expression for its output.
func (w world) check(t *testing.T, code int, want string, args ...string) {
	t.Helper()
	cmd := w.command(t, args...)
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState.ExitCode() != code || !regexp.MustCompile(want).Match(out) {
		t.Errorf("%q: want exit code %d and %#q, got %v:\n%s", args, code, want, err, out)
	}
}

func suite(t *testing.T, lines string) string {
	return testfile.Write(t, filepath.Join(t.TempDir(), "x.lab"), "peers a b\nprofile local\nall init\n"+lines+"\n")
}

func (w world) suites(t *testing.T) {
	w.check(t, 0, "PASS", "coordinator", "run", "testdata/libraries.lab")
	w.check(t, 0, "PASS", "coordinator", "run", "testdata/text.lab")
	w.check(t, 2, `x.lab:4:8: syntax error`, "coordinator", "check", suite(t, `a eval import "./disk"`))
	w.check(t, 2, `nil is outside the Go expression`, "coordinator", "check", suite(t, `expect a answer eval db != nil`))
	w.check(t, 2, `== is outside the Go expression`, "coordinator", "check", suite(t, `expect a answer eval 1 == 1`))
	w.check(t, 2, `did you mean "a eval 1 \+ 2"`, "coordinator", "check", suite(t, `eval 1 + 2`))
	w.check(t, 1, "FAIL", "coordinator", "run", suite(t, "all eval n := $I\nexpect all within 1s agree on eval n"))
	w.check(t, 1, "not enough arguments", "coordinator", "run", suite(t, "! a eval db.Begin()"))
	w.check(t, 1, "method Frm", "coordinator", "run", suite(t, "? a eval node.Step(&raftpb.Message{Frm: 2})"))
	w.check(t, 1, "FAIL", "coordinator", "run", suite(t, "a within 100ms eval for i := 0; ; i++ {}"))
	const asksOnlyB = "a eval on := false\nb eval on := true\nexpect at most 1 of all always 1s answer eval (on && db.Typo()) = true"
	w.check(t, 1, "method Typo", "coordinator", "run", suite(t, asksOnlyB))
	const panics = `eval db.View(func(tx) { tx.Bucket("none").Get("k") })`
	w.check(t, 1, `bbolt.\(\*Bucket\)`, "coordinator", "run", suite(t, "? a "+panics))
	for _, line := range []string{"a $name $code", `expect a answer "eval $code" = 1`} {
		w.check(t, 1, "from a variable", "coordinator", "run", suite(t, "name = b echo eval\ncode = b echo 1\n"+line))
	}
}

const script = `x = eval s := ("a; #b $c"); s + string('"') # a comment
eval print($x); eval 6 | 1 > 2
eval
n := 2; n++
for i := 0; i < n; i++ { fmt.Print(i) }
/echo between
n
quit
echo done`

const scriptOutput = `a; #b \$c"\ntrue\n012\nbetween\n3\ndone\n`

func (w world) scripts(t *testing.T) {
	w.check(t, 0, scriptOutput, "peer", "-e", "init; "+script)
	w.check(t, 0, scriptOutput, "peer", "-f", testfile.Write(t, filepath.Join(t.TempDir(), "script"), "init\n"+script))
	w.check(t, 1, `  db.Begn\(\)\n     \^\n`, "peer", "-e", "init; eval db.Begn()")
	w.check(t, 1, "undefined: x", "peer", "-e", "init; eval x := 1\nworld stop; world start; eval x")
	w.check(t, 1, "from a variable", "peer", "-e", `init; name = "eval"; code = 1; $name $code`)
}

// start returns the terminal of a peer, and its address.
func (w world) start(t *testing.T, flags ...string) (*ptytest.Terminal, string) {
	p := ptytest.Start(t, w.command(t, append([]string{"peer", "--name=a"}, flags...)...), 50, 120)
	p.See("is alone")
	return p, address(p.Screen())
}

func address(text string) string { return regexp.MustCompile(`127\.0\.0\.1:\d+`).FindString(text) }

// enter types keys at an empty prompt, and waits for a text.
func enter(p *ptytest.Terminal, keys, want string) {
	p.Until("a prompt", func(screen string) bool { return strings.HasSuffix(screen, ">") })
	p.Send(keys)
	p.See(want)
}

// explore types the same at each kind of prompt.
func explore(p *ptytest.Terminal, eval string) {
	enter(p, eval+` m := ml.Members()[0]; rx := db.Begin(false); 6 * 7000`+"\r", "42000")
	complete := func(keys, want string) {
		enter(p, keys, want)
		p.Send("\x03")
	}
	complete(eval+` rx.Bucket( "a  b").Cu`, "func() *bbolt.Cursor")
	enter(p, eval+"\r", "eval>")
	complete("x := ml.Members()[0].Add", "Address")
	complete("db.Update(func(t) { t.Bu", "func([]byte) *bbolt.Bucket")
	enter(p, "m.Nme\r", "  ^")
	enter(p, "m.Nam\t + \"!\"\r", "anna!")
	enter(p, "quit\r", "quit")
	p.Until("the end of the mode", func(screen string) bool {
		return strings.HasSuffix(screen, ">") && !strings.HasSuffix(screen, "eval>")
	})
}

func (w world) prompt(t *testing.T) {
	p, _ := w.start(t)
	explore(p, "eval")
	enter(p, "eval if true {\rprint(111 * 5)\r}\r", "555")
	enter(p, `eval _ = after("200ms", func() { rx.Bucket("none").Get("k") })`+"\r", "nil pointer")
	for _, blocks := range []string{
		"<-node.Ready(); <-node.Ready()", "db.Begin(true); db.Begin(true)", "for range 1 << 60 {}", "for {}", `time.Sleep("1h")`,
	} {
		enter(p, `eval print("wait" + "ing"); `+blocks+"\r", "waiting")
		p.Until("the line to run", func(screen string) bool { return strings.HasSuffix(screen, "waiting") })
		p.Send("\x03")
	}
	enter(p, "eval m.Name + \"?\"\r", "anna?")
	enter(p, "quit\r", "if eval has begun a transaction")
	p.Ends(1)
}

func (w world) remote(t *testing.T) {
	_, guarded := w.start(t)
	w.check(t, 1, "cannot use eval.*--allow-shell", "console", guarded, "-e", "eval 1")
	w.check(t, 1, "cannot use eval.*--allow-shell", "console", guarded, "-e", "time eval 1")
	_, open := w.start(t, "--allow-shell")
	w.check(t, 0, scriptOutput, "console", open, "-e", script)
	explore(ptytest.Start(t, w.command(t, "console", open), 50, 120), "eval")
}

func (w world) lab(t *testing.T) {
	p := ptytest.Start(t, w.command(t, "lab", suite(t, "")), 50, 120)
	explore(p, "all eval")
	enter(p, "all eval rx.Rollback(); 4096 | 1\r", "4097")
	enter(p, "quit\r", "quit")
	p.Ends(0)
}
