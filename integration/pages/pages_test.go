// Package pages follows the instructions on pages of the manual.
//
// A code block that begins with "```go say_test.go" becomes the file say_test.go, and one that begins
// with "```diff app.go" changes app.go. In a "```console" block, each line that begins with $ is a
// command to run, and its output must match the page. On the page, … stands for any text, and a line
// with only … stands for any lines.
package pages

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"peerlab.example/peerlab/integration/program"
	"peerlab.example/peerlab/internal/sim/native"
	"peerlab.example/peerlab/internal/testkit/need"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

func TestApplications(t *testing.T) {
	t.Parallel()
	r := read(t, "../../docs/applications.md", unchanged, like)
	if r.commands < 9 || r.files < 1 {
		t.Errorf("found only %d commands and %d files", r.commands, r.files)
	}
}

// TestTutorial checks the fix with few seeds.
func TestTutorial(t *testing.T) {
	t.Parallel()
	quicker := strings.NewReplacer(
		"1..200 --until-failure", "1..5000 --until-failure", // so many seeds cannot all miss the bug
		"1..200 rule.lab", "1..8 rule.lab")
	r := read(t, "../../docs/tutorial.md", quicker.Replace, likeAnySeed)
	if r.commands < 5 || r.files < 2 {
		t.Errorf("found only %d commands and %d files", r.commands, r.files)
	}
}

// TestServers searches with shorter chaos and fewer seeds than the page. examples/bugs runs its recipes.
func TestServers(t *testing.T) {
	t.Parallel()
	if err := native.Check(); err != nil {
		t.Skip(err)
	}
	need.Programs(t, "python3", "pytest")
	adapt := strings.NewReplacer(
		"peerlab ", "sed -i s/30s/5s/ set.lab && "+program.Released(t)+" ", "1..20", "1..2")
	r := read(t, "../../docs/servers.md", adapt.Replace, likeAnySeed)
	if r.commands < 4 || r.files < 6 {
		t.Errorf("found only %d commands and %d files", r.commands, r.files)
	}
}

// TestAPIs runs a shorter workload and fewer seeds than the page.
func TestAPIs(t *testing.T) {
	t.Parallel()
	if err := native.Check(); err != nil {
		t.Skip(err)
	}
	need.Programs(t, "python3")
	adapt := strings.NewReplacer("peerlab ", program.Released(t)+" ", "1..20", "1..4")
	page := strings.ReplaceAll(testfile.Read(t, "../../docs/apis.md"), "for 30s", "for 8s")
	r := read(t, testfile.Temp(t, "apis.md", page), adapt.Replace, likeAnySeed)
	if r.commands < 5 || r.files < 5 {
		t.Errorf("found only %d commands and %d files", r.commands, r.files)
	}
}

// TestScale studies smaller groups than the page. It runs peerlab in the checkout, where even a build with
// -trimpath finds the source of its simulation.
func TestScale(t *testing.T) {
	t.Parallel()
	adapt := strings.NewReplacer(
		"peerlab ", `cd "$PEERLAB" && `+program.Peerlab(t, program.Simulates)+" ",
		"--report ", `--report "$OLDPWD"/`, " rumour.lab", ` "$OLDPWD"/rumour.lab`,
		"n=10,30,100 --vary fanout=2,3,4", "n=5,10 --vary fanout=2,3 --runs 2", "rounds=1,3", "rounds=1,3 --runs 1")
	if r := read(t, "../../docs/scale.md", adapt.Replace, likeAnySeed); r.commands < 5 || r.files < 2 {
		t.Errorf("found only %d commands and %d files", r.commands, r.files)
	}
}

func unchanged(command string) string { return command }

// read follows the instructions on a page. adapt may change each command, and like converts its output
// on the page to a pattern.
func read(t *testing.T, page string, adapt func(string) string, like func(string) *regexp.Regexp) *reader {
	t.Helper()
	r := newReader(t, adapt, like)
	r.follow(page, r.console)
	return r
}

func newReader(t *testing.T, adapt func(string) string, like func(string) *regexp.Regexp) *reader {
	t.Helper()
	root, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	return &reader{t: t, dir: t.TempDir(), state: t.TempDir(), root: root, adapt: adapt, like: like}
}

// codeBlock matches a block of a page: its language, its file and its text.
var codeBlock = regexp.MustCompile("(?ms)^```(\\w+) ?(\\S*)\n(.*?)^```$")

// follow writes the files of a page, and passes its console blocks to a function.
func (r *reader) follow(page string, console func(block string)) {
	r.t.Helper()
	text := testfile.Read(r.t, page)
	blocks := codeBlock.FindAllStringSubmatch(text, -1)
	for _, b := range blocks {
		switch kind, file, body := b[1], b[2], b[3]; {
		case kind == "console":
			console(body)
		case kind == "diff":
			r.change(file, body)
		case file != "":
			r.file(file, body)
		}
	}
}

// reader follows the instructions on a page.
type reader struct {
	t                *testing.T
	dir, state, root string
	adapt            func(command string) string
	like             func(output string) *regexp.Regexp
	commands, files  int
}

// file writes a file.
func (r *reader) file(name, text string) {
	r.t.Helper()
	r.files++
	testfile.Write(r.t, filepath.Join(r.dir, name), text)
}

// change replaces the lines of a diff that begin with - by those that begin with +.
func (r *reader) change(name, diff string) {
	r.t.Helper()
	lines := map[byte]string{}
	for line := range strings.Lines(diff) {
		lines[line[0]] += line[1:]
	}
	text, err := os.ReadFile(filepath.Join(r.dir, name))
	if err != nil || strings.Count(string(text), lines['-']) != 1 {
		r.t.Fatalf("%s (error: %v) must have these lines once:\n%s", name, err, lines['-'])
	}
	r.file(name, strings.Replace(string(text), lines['-'], lines['+'], 1))
}

// console runs the commands of a block.
func (r *reader) console(block string) {
	r.t.Helper()
	for _, part := range strings.Split("\n"+block, "\n$ ")[1:] {
		command, want, _ := strings.Cut(part, "\n")
		if dir, ok := strings.CutPrefix(command, "cd "); ok { // the next command runs in this directory
			r.dir = filepath.Join(r.dir, dir)
			continue
		}
		r.run(r.adapt(command), want)
	}
}

func (r *reader) command(command string) *exec.Cmd {
	cmd := exec.CommandContext(r.t.Context(), "sh", "-c", command)
	cmd.Dir = r.dir
	cmd.Env = append(os.Environ(), "PEERLAB="+r.root, "XDG_STATE_HOME="+r.state, "GOWORK=off")
	return cmd
}

func (r *reader) run(command, want string) {
	r.t.Helper()
	r.commands++
	out, err := r.command(command).CombinedOutput()
	if pattern := r.like(want); !pattern.Match(append(bytes.TrimRight(out, "\n"), '\n')) {
		r.t.Fatalf("$ %s (%v)\n%s\nthe page says\n%s", command, err, out, want)
	}
}

// like converts the output on a page to a regular expression.
func like(want string) *regexp.Regexp {
	var b strings.Builder
	for line := range strings.Lines(strings.TrimRight(want, "\n") + "\n") {
		if line == "…\n" {
			b.WriteString(`(?:.*\n)*?`)
			continue
		}
		parts := strings.Split(strings.TrimSuffix(line, "\n"), "…")
		for i := range parts {
			parts[i] = regexp.QuoteMeta(parts[i])
		}
		b.WriteString(strings.Join(parts, ".*") + "\n")
	}
	return regexp.MustCompile(`\A` + b.String() + `\z`)
}

// bySeed matches the words of an output that depend on the seed.
var bySeed = regexp.MustCompile(`\d[\w.]*|(kill|stop|move) .*|graceful stop| instead of \d+|\b(alice|bob|carol|faults?|seeds?)\b`)

// likeAnySeed is like like, but allows other numbers and peers, and further lines.
func likeAnySeed(want string) *regexp.Regexp {
	want = bySeed.ReplaceAllString(strings.TrimSpace(want), "…")
	return like("…\n" + strings.ReplaceAll(want, "\n", "\n…\n") + "\n…")
}
