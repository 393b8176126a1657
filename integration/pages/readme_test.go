//go:build linux || darwin || freebsd || netbsd || openbsd

package pages

import (
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"peerlab.example/peerlab/internal/console/term/ptytest"
	"peerlab.example/peerlab/internal/sim/native"
	"peerlab.example/peerlab/internal/testkit/need"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

var (
	promptLine = regexp.MustCompile(`(?m)^(\$|lab>|\w+ \(\d+ alive\)>) ?(.*)\n`)
	timeOfDay  = regexp.MustCompile(`\d\d:\d\d:\d\d`)
	listensOn  = regexp.MustCompile(`listens on (\S+)\r\n`)
)

// TestReadme follows the README in a fresh copy of the checkout. Like TestServers, it is not parallel.
func TestReadme(t *testing.T) {
	adapt := strings.NewReplacer("n=10,30,100 --vary fanout=2,3,4", "n=5,10 --vary fanout=2,3 --runs 1")
	s := &session{reader: newReader(t, adapt.Replace, likeAnySeed), terminals: map[string]*ptytest.Terminal{}}
	copyTracked(t, s.root, s.dir)
	s.root = s.dir
	s.follow("../../README.md", s.block)
	if s.commands < 3 || s.files < 2 || len(s.terminals) < 3 {
		t.Fatalf("found only %d commands, %d files and %d prompts", s.commands, s.files, len(s.terminals))
	}
	s.terminals["lab"].Ends(0)
	s.terminals["alice"].Send("\x04")
	s.terminals["alice"].Ends(0)
}

// copyTracked copies the files that git tracks, with their uncommitted edits.
func copyTracked(t *testing.T, from, to string) {
	t.Helper()
	need.Programs(t, "git")
	names, err := exec.CommandContext(t.Context(), "git", "-C", from, "ls-files", "-z").Output()
	if err != nil {
		t.Fatalf("git ls-files: %v", err)
	}
	for name := range strings.SplitSeq(strings.TrimSuffix(string(names), "\x00"), "\x00") {
		testfile.Write(t, filepath.Join(to, name), testfile.Read(t, from, name))
	}
}

// session is a reader with several terminals.
type session struct {
	*reader
	bootstrap string                       // the address of the bootstrap service
	terminals map[string]*ptytest.Terminal // by the first word of their prompts
}

// block enters each line of a block at its prompt. If nothing follows a prompt, the block only shows the
// screen of that terminal.
func (s *session) block(block string) {
	lines, outputs := promptLine.FindAllStringSubmatch(block, -1), promptLine.Split(block, -1)
	if len(lines) == 0 {
		s.t.Fatalf("this block has no prompt:\n%s", block)
	}
	for i, line := range lines {
		prompt, input, want := line[1], line[2], outputs[i+1]
		if prompt == "$" {
			s.shell(strings.ReplaceAll(s.adapt(input), "127.0.0.1:7700", s.bootstrap), want)
			continue
		}
		term := s.terminals[strings.TrimSuffix(strings.Fields(prompt)[0], ">")]
		if term == nil {
			s.t.Fatalf("no program has the prompt %q", prompt)
		}
		term.Until(prompt, func(screen string) bool { return strings.HasSuffix(screen, prompt) })
		if input == "" {
			s.awaitLines(term, block)
			continue
		}
		term.Send(input + "\r")
		s.awaitLines(term, line[0]+want)
	}
}

// shell runs a command. A program that keeps running gets its own terminal.
func (s *session) shell(command, want string) {
	last := command[strings.LastIndex(command, " ")+1:]
	switch {
	case command == "go test ./...": // CI runs it as a separate part
	case testing.Short() && (strings.HasPrefix(command, "grpcurl ") || strings.Contains(command, " study ")):
	case strings.HasPrefix(command, "grpcurl "): // the reader has installed it
		s.check(buildGrpcurl(s.t)+strings.TrimPrefix(command, "grpcurl"), want)
	case last == "durable.lab":
		s.searchRedis(command, want)
	case last == "bootstrap":
		term := s.start(command+" --listen 127.0.0.1:0", want)
		term.UntilOutput("its address", listensOn.MatchString)
		s.bootstrap = listensOn.FindStringSubmatch(term.Output())[1]
	case last == "lab":
		s.check(strings.TrimSuffix(command, last)+"version", "") // a first build may take longer than the terminal waits
		s.terminals[last] = s.start(command+" --profile local", want)
	case strings.HasSuffix(command, " --name "+last):
		s.terminals[last] = s.start(command, want+last+" (… alive)>\n")
	default:
		s.check(command, want)
	}
}

// searchRedis runs the search that makes Redis lose values. Most seeds do, so ten will not all miss.
// It is a subtest, so the rest of the page is followed even if it is skipped.
func (s *session) searchRedis(command, want string) {
	s.t.Run("Redis", func(t *testing.T) {
		if testing.Short() {
			t.Skip("it builds native machines, and shrinks many failures")
		}
		if err := native.Check(); err != nil {
			t.Skip(err)
		}
		need.Programs(t, "redis-server", "redis-cli")
		r := *s.reader
		r.t = t
		checkRedisFailures(t, r.checkExit(command, 1, want))
	})
}

// checkRedisFailures checks that each failure of the search is short, names the log that Redis has
// lost, and does not blame the simulation.
func checkRedisFailures(t *testing.T, output string) {
	failures := regexp.MustCompile(`(?m)^\S.*\n(  .*\n)*  mildest fault: .*\n(  .*\n)*`).FindAllString(output, -1)
	if len(failures) == 0 || strings.Contains(output, "simulated machines") {
		t.Error("want failures, and no word of what simulated machines lack")
	}
	namesLog := regexp.MustCompile(`disk +db: power loss .*appendonly\.aof`)
	for _, f := range failures {
		if strings.Count(f, "\n") > 20 || !namesLog.MatchString(f) {
			t.Errorf("want at most 20 lines that name the log, got\n%s", f)
		}
	}
}

// check runs a command that must succeed.
func (s *session) check(command, want string) { s.checkExit(command, 0, want) }

// checkExit runs a command to its end, and checks its exit code and any output that the page shows.
// It returns the output.
func (r *reader) checkExit(command string, code int, want string) string {
	r.commands++
	cmd := r.command(command)
	out, err := cmd.CombinedOutput()
	r.t.Logf("$ %s\n%s", command, out)
	if cmd.ProcessState.ExitCode() != code || want != "" && !r.like(want).Match(out) {
		r.t.Fatalf("got error %v, want exit code %d and\n%s", err, code, want)
	}
	return string(out)
}

// start runs a command in a new terminal, and waits for its first output.
func (s *session) start(command, want string) *ptytest.Terminal {
	term := ptytest.Start(s.t, s.command("TERM=xterm exec "+command), 200, 120)
	s.awaitLines(term, want)
	return term
}

// awaitLines waits until a terminal shows these lines in order, with any time of day.
func (s *session) awaitLines(term *ptytest.Terminal, lines string) {
	s.t.Helper()
	lines = timeOfDay.ReplaceAllString(lines, "…")
	pattern := like("…\n" + strings.ReplaceAll(lines, "\n", "\n…\n"))
	term.Until(lines, func(screen string) bool { return pattern.MatchString(screen + "\n") })
}
