//go:build linux || darwin || freebsd || netbsd || openbsd

package term

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"peerlab.example/peerlab/internal/testkit/testfile"
)

func TestAlarmIsRed(t *testing.T) {
	t.Parallel()
	s := start(t, "plain", 24, 80, "NO_COLOR=")
	s.ready()
	s.Send("alarm\r")
	s.UntilOutput("a red prompt", func(raw string) bool { return strings.Contains(raw, "\x1b[0;91;49mme (0 alive)> ") })
	s.Send("quit\r")
	s.Ends(0)
}

// TestBracketedPaste checks that pasted text triggers neither completion nor key bindings. Only a
// line end after a single line works as Enter. Several lines wait for Enter.
func TestBracketedPaste(t *testing.T) {
	t.Parallel()
	s := start(t, "plain", 24, 80)
	s.ready()
	s.Send("\x1b[200~say a\tb\x15\x1b[A c\r\n\x1b[201~")
	s.See("said <a b c>")
	s.ready()
	s.Send("\x1b[200~# a comment\rsay one\r\nsay two\r\x1b[201~")
	s.Until("the lines wait for Enter", func(screen string) bool { return strings.HasSuffix(screen, "> # a comment\n> say one\n> say two") })
	s.See("Enter runs or sends them")
	s.Send("\x01\x05\r")
	s.See("said <one>\nsaid <two>")
	s.ready()
	s.Send("quit\r")
	s.Ends(0)
	s.See("ended: <nil>")
	if raw := s.Output(); !strings.Contains(raw, pasteOn) || strings.LastIndex(raw, pasteOff) < strings.LastIndex(raw, pasteOn) {
		t.Error("the terminal is left in bracketed paste mode")
	}
}

// TestWatchStaysBelowTheLines checks that the watch command keeps its result at the bottom of the
// screen, below the chat lines that arrive.
func TestWatchStaysBelowTheLines(t *testing.T) {
	t.Parallel()
	s := start(t, "chat", 24, 60)
	s.ready()
	s.Send("watch -n 100ms say hello\r")
	s.See("line 400 of 400")
	s.Until("the block below the lines", func(screen string) bool {
		lines := strings.Split(strings.TrimSpace(screen), "\n")
		return len(lines) > 3 && lines[len(lines)-1] == "said <hello>" && strings.HasPrefix(lines[len(lines)-2], "every 100ms: say hello") &&
			chatLine.MatchString(lines[len(lines)-3]) && strings.Count(screen, "said <hello>") == 1
	})
	s.Send("\x03")
	s.Until("a prompt below the last result", func(screen string) bool { return strings.HasSuffix(screen, "said <hello>\nme (400 alive)>") })
	s.Send("quit\r")
	s.Ends(0)
}

// TestPager checks that a long result opens in the pager, and other output waits until the pager
// ends.
func TestPager(t *testing.T) {
	t.Parallel()
	s := start(t, "chat", 10, 80, "PAGER=sed 's/^/paged /'; read key </dev/tty; echo the pager got $key; true")
	s.ready()
	s.Send("help all\r")
	s.See("paged   shell SCRIPT…")
	s.Send("x\r")
	// Check the raw output, because the lines that were held back may soon replace this text on the
	// screen.
	s.UntilOutput("the pager got x", func(output string) bool { return strings.Contains(output, "the pager got x") })
	s.See("line 400 of 400") // held back until now
	s.ready()
	s.Send("set pager off\rhelp all\r")
	s.See("\n  shell SCRIPT…")
	s.Send("quit\r")
	s.Ends(0)
}

// TestCapturedScript checks that a script whose results are captured uses neither the pager nor the
// terminal, so that a repeated script cannot trap the user in pagers.
func TestCapturedScript(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	script, results := filepath.Join(dir, "script"), filepath.Join(dir, "results")
	testfile.Write(t, script, "help all\ngroups | head -1 | tr A-Z a-z\n")
	s := start(t, "plain", 10, 80, "PAGER=echo the pager runs; true")
	s.ready()
	s.Send("execute " + script + " > " + results + "\r")
	s.ready()
	s.Send("watch -c 1 execute " + script + "\r")
	s.ready()
	s.Send("quit\r")
	s.Ends(0)
	if strings.Contains(s.Output(), "the pager runs") {
		t.Error("watch opened the pager")
	}
	if text, err := os.ReadFile(results); err != nil || !strings.HasSuffix(string(text), "\ngroup        commands\n") {
		t.Errorf("error %v; the result of the pipe is missing in\n%s", err, text)
	}
}

// TestTypeAhead checks that lines typed while a command runs are run after it, and that Ctrl-C drops
// them.
func TestTypeAhead(t *testing.T) {
	t.Parallel()
	s := start(t, "plain", 24, 80)
	s.ready()
	s.Send("sleep 10ms\rsay first\rsay second\r")
	s.See("said <first>")
	s.See("said <second>")
	s.ready()
	s.Send("wait\rsay never\r")
	s.See("\nwaiting")
	s.Send("\x03")
	s.See("interrupted")
	s.ready()
	s.Send("quit\r")
	s.Ends(0)
	if strings.Contains(s.Output(), "said <never>") {
		t.Error("Ctrl-C kept a line that was typed ahead")
	}
}

// TestMultilineCommand checks that an open quote or a \ at the end continues the command on the
// next line, and that the history restores the whole text.
func TestMultilineCommand(t *testing.T) {
	t.Parallel()
	s := start(t, "plain", 24, 80)
	s.ready()
	s.Send("say 'one\r")
	s.Until("a prompt for the next line", func(screen string) bool { return strings.HasSuffix(screen, "me (0 alive)> say 'one\n>") })
	s.Send("two'\\\r three\r")
	s.See("said <one\ntwo three>")
	s.ready()
	s.Send("say between\r")
	s.See("said <between>")
	s.Send(up + up)
	s.Until("the whole text", func(screen string) bool {
		return strings.HasSuffix(screen, "me (0 alive)> say 'one\n> two'\\\n>  three")
	})
	s.Send(" four\r")
	s.See("said <one\ntwo three four>")
	s.ready()
	s.Send("say 'never\r\x03") // Ctrl-C drops all lines
	s.ready()
	s.Send("quit\r")
	s.Ends(0)
}

// TestUndoAtATerminal checks that Ctrl-_ undoes one edit after the other, and that a ; separates
// commands.
func TestUndoAtATerminal(t *testing.T) {
	t.Parallel()
	s := start(t, "plain", 24, 80)
	s.ready()
	s.Send("say one two\x1f\x1f\x1f\x1fsay three\x17\x1f\r")
	s.See("said <three>")
	s.ready()
	s.Send("say see you ;); say bye\r")
	s.See("said <see you ;)>")
	s.See("said <bye>")
	s.Send("quit\r")
	s.Ends(0)
}
