//go:build linux || darwin || freebsd || netbsd || openbsd

package main

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"peerlab.example/peerlab/internal/console/term/ptytest"
)

// atTerminal runs a program on a terminal, in a temporary directory.
func atTerminal(t *testing.T, rows, cols int, program string, args ...string) *ptytest.Terminal {
	t.Helper()
	cmd := exec.Command(program, args...)
	cmd.Dir = t.TempDir()
	cmd.Env = append(os.Environ(), homeAt(cmd.Dir, "TERM=xterm", "NO_COLOR=1", "PAGER=cat")...)
	return ptytest.Start(t, cmd, rows, cols)
}

// aloneAtTerminal runs alice without a bootstrap service. It waits for the hint that lone peers
// print, which would otherwise appear during the test.
func aloneAtTerminal(t *testing.T, rows, cols int, program ...string) *ptytest.Terminal {
	t.Helper()
	alice := atTerminal(t, rows, cols, program[0], append(program[1:], "peer", "--name", "alice")...)
	alice.See("Then start your peers with")
	alice.Until("a prompt", atPrompt("alice", ""))
	return alice
}

// homeAt returns an environment that keeps programs away from the user's files.
func homeAt(dir string, more ...string) []string {
	return append(more, "HOME="+dir, "XDG_STATE_HOME="+filepath.Join(dir, "state"), "GORACE=halt_on_error=1 exitcode=66 atexit_sleep_ms=0")
}

// startBootstrap runs a bootstrap service until the end of the test, and returns its address.
func startBootstrap(t *testing.T) string {
	t.Helper()
	addr, _ := startBootstrapAt(t, "127.0.0.1:0")
	return addr
}

// startBootstrapAt is startBootstrap with a listen address. It also returns a function that kills
// the service.
func startBootstrapAt(t *testing.T, listen string) (addr string, kill func()) {
	t.Helper()
	cmd := exec.Command("peerlab", "bootstrap", "--listen", listen, "--store", "memory:")
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	kill = func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	}
	t.Cleanup(kill)
	line, err := bufio.NewReader(out).ReadString('\n')
	m := address.FindStringSubmatch(line)
	if m == nil {
		t.Fatalf("no address in %q: %v", line, err)
	}
	return m[1], kill
}

// twoPeers runs alice and bob on terminals, and waits until they see each other in the chat.
func twoPeers(t *testing.T, rows, cols int) (alice, bob *ptytest.Terminal) {
	t.Helper()
	boot := startBootstrap(t)
	alice = atTerminal(t, rows, cols, "troubled", "peer", "--bootstrap", boot, "--name", "alice")
	alice.See("alice (1 alive)>")
	bob = atTerminal(t, 24, 90, "troubled", "peer", "--bootstrap", boot, "--name", "bob")
	bob.See("bob (2 alive)>")
	alice.See("alice (2 alive)>")
	alice.See("* bob joined") // the chat, which starts a little later
	bob.See("* alice joined")
	return alice, bob
}

// atPrompt returns a function that reports whether a screen ends with the peer's prompt and this
// text.
func atPrompt(name, text string) func(screen string) bool {
	want := regexp.MustCompile(`(^|\n)` + name + `( \(\d+ alive(, no bootstrap)?\))?> ?` + regexp.QuoteMeta(text) + `$`)
	return want.MatchString
}

func TestPeersAtTerminals(t *testing.T) {
	t.Parallel()
	alice, bob := twoPeers(t, 24, 90)
	alice.Send("member info ")
	alice.See("bob    alive")
	bob.Send("msg hello alice\r")
	alice.Until("the message above the input line", func(screen string) bool {
		return strings.Contains(screen, "<bob> hello alice\nalice (2 alive)> member info")
	})
	alice.Send("\t\t\r")
	alice.See("state    alive")
	alice.Until("a prompt", atPrompt("alice", ""))
	alice.Send("member info bo\x03member lst\r")
	alice.See(`unknown command "member lst"; did you mean "member list"`)
	alice.Until("a prompt", atPrompt("alice", ""))
	alice.Send("not run\x15\x04")
	alice.Ends(0)
	bob.See("* alice has left")
	bob.Until("a prompt with one member", func(screen string) bool { return strings.HasSuffix(screen, "bob (1 alive)>") })
	bob.Send("quit\r")
	bob.Ends(0)
}

func TestFunctionAtTerminal(t *testing.T) {
	t.Parallel()
	alice, _ := twoPeers(t, 24, 90)
	alice.Send("trouble wh")
	alice.See("show a member's address")
	alice.Send("\t")
	alice.See("> trouble where")
	alice.Send(" b")
	alice.See("bob  alive")
	alice.Send("\t\r")
	alice.See("member   bob\nservice  x")
}

// 200 messages a second damage neither the input line nor the completion menu below it.
func TestTypeDuringMessages(t *testing.T) {
	t.Parallel()
	const lines = 400
	alice, bob := twoPeers(t, 24, 90)
	alice.Send("member info ")
	alice.See("bob    alive")
	bob.Send(fmt.Sprintf("trouble tell %d\r", lines))
	typed := "alive and kicking, typed while a peer talks"
	for i, r := range typed {
		alice.Send(string(r))
		alice.UntilOutput("another line", func(output string) bool { return strings.Count(output, "[bob] line") > i })
	}
	alice.Until("the whole text", func(screen string) bool {
		return strings.Contains(screen, "alice (2 alive)> member info "+typed)
	})
	alice.Send("\x15member info ")
	// One function checks everything, because the screen may change between two checks. After the
	// last message, the screen stays the same.
	offers := regexp.MustCompile(`alice \(2 alive\)> member info\n +alice  alive, this peer[^\n]*\n +bob    alive[^\n]*$`)
	alice.Until("the last line, the text and all offers", func(screen string) bool {
		return strings.Contains(screen, "line 400 of") && strings.Count(screen, "alive)>") == 1 && offers.MatchString(screen)
	})
	screen := alice.Screen()
	whole := regexp.MustCompile(`^(\d\d:\d\d:\d\d \[bob\] line \d{3} of 400 \[31mred|alice \(2 alive\)> .*| +(alice|bob)  .*)$`)
	for line := range strings.SplitSeq(screen, "\n") {
		if !whole.MatchString(line) {
			t.Errorf("torn line %q", line)
		}
	}
	seen := map[string]int{}
	for _, m := range regexp.MustCompile(`\[bob\] line (\d+) of`).FindAllStringSubmatch(alice.Output(), -1) {
		seen[m[1]]++
	}
	for i := range lines {
		if n := fmt.Sprintf("%03d", i+1); seen[n] != 1 {
			t.Errorf("line %s was shown %d times", n, seen[n])
		}
	}
	if strings.Contains(alice.Output(), "\x1b[31m") || strings.Contains(alice.Output(), "\a") {
		t.Error("control characters of a peer reached the terminal")
	}
	alice.Send("\x03quit\r")
	alice.Ends(0)
}

func TestResizeDuringMessages(t *testing.T) {
	t.Parallel()
	alice, bob := twoPeers(t, 24, 80)
	alice.Send("msg before and aft")
	alice.See("before and aft")
	bob.Send("trouble tell 2000\r")
	alice.See("[bob] line")
	for _, size := range [][2]int{{20, 40}, {12, 100}, {6, 50}, {24, 60}} {
		alice.Resize(size[0], size[1])
		before := strings.Count(alice.Output(), "[bob] line")
		alice.UntilOutput("more lines", func(output string) bool { return strings.Count(output, "[bob] line") > before+3 })
		alice.Until("one prompt with the whole text", func(screen string) bool {
			return atPrompt("alice", "msg before and aft")(screen) && strings.Count(screen, "alive)>") == 1
		})
	}
	alice.Send("er\r")
	bob.See("<alice> before and after")
	bob.Send("\x03")
	bob.See("interrupted")
	alice.Until("a prompt", atPrompt("alice", ""))
	alice.Send("quit\r")
	alice.Ends(0)
}

func TestPasteSixtyLines(t *testing.T) {
	t.Parallel()
	for name, around := range map[string][2]string{"plain": {"", ""}, "bracketed": {"\x1b[200~", "\x1b[201~\r"}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			alice := aloneAtTerminal(t, 24, 80, "peerlab")
			text := around[0]
			for i := range 60 {
				text += fmt.Sprintf("echo pasted-%02d\r", i)
			}
			alice.Send(text + around[1])
			alice.See("\npasted-59")
			alice.Until("a prompt", atPrompt("alice", ""))
			ran := regexp.MustCompile(`[^ ]pasted-(\d\d)\r`).FindAllStringSubmatch(alice.Output(), -1)
			for i, m := range ran {
				if m[1] != fmt.Sprintf("%02d", i) {
					t.Fatalf("line %s ran as number %d", m[1], i)
				}
			}
			if len(ran) != 60 {
				t.Errorf("%d of 60 lines ran", len(ran))
			}
			alice.Send("quit\r")
			alice.Ends(0)
		})
	}
}

func TestSixRows(t *testing.T) {
	t.Parallel()
	alice, bob := twoPeers(t, 6, 60)
	bob.Send("msg one\rmsg two\rmsg three\r")
	alice.See("<bob> three")
	alice.Send("member info ")
	alice.Until("messages, the prompt and the offers", func(screen string) bool {
		return regexp.MustCompile(`<bob> three\nalice \(2 alive\)> member info\n +alice  alive, .*\n +bob    alive`).MatchString(screen)
	})
	alice.Send("\t\t\r")
	alice.See("apps")
	alice.Until("a prompt", atPrompt("alice", ""))
	if strings.Contains(alice.Output(), "too small") || strings.Contains(alice.Output(), "\x1b[2J") {
		t.Error("the screen was cleared")
	}
	alice.Send("quit\r")
	alice.Ends(0)
}

// If the completion of an application hangs, only its menu is missing. Keys, Ctrl-C and signals
// still work.
func TestHangingCompletion(t *testing.T) {
	t.Parallel()
	alice := aloneAtTerminal(t, 24, 90, "troubled")
	alice.Send("trouble cblock wo\trd\r")
	alice.See("\ntook word")
	alice.Until("a prompt", atPrompt("alice", ""))
	alice.Send("trouble cblock this line goes\x03")
	alice.Until("an empty line", func(screen string) bool { return strings.HasSuffix(screen, "goes\nalice (1 alive)>") })
	alice.Send("trouble cblock half")
	alice.See("trouble cblock half")
	alice.Signal(syscall.SIGTERM)
	alice.Ends(143) // also checks the modes of the terminal
}

// While init waits for a missing bootstrap service, other commands work. "member leave" ends the
// waiting, but not the console.
func TestCommandsDuringInit(t *testing.T) {
	t.Parallel()
	alice := atTerminal(t, 24, 120, "peerlab", "peer", "--name", "alice", "--bootstrap", "127.0.0.1:1")
	alice.See("bootstrap service 127.0.0.1:1 is not reachable")
	alice.See("alice (1 alive, no bootstrap)>")
	alice.Send("mute on\rwatch -n 500ms mute\r")
	alice.UntilOutput("muted lines of init", regexp.MustCompile(`not_shown +[1-9]`).MatchString)
	alice.Send("\x03")
	alice.Until("a prompt", atPrompt("alice", ""))
	alice.Send("mute off\rchat start\r")
	alice.See("error: an earlier step is still waiting for the bootstrap service 127.0.0.1:1, which does not answer")
	alice.Send("member leave --timeout 5s\r")
	alice.See("goodbye  not needed: this peer had not joined the group")
	alice.See("init: stopped, because the peer is leaving the group")
	alice.Send("echo still here\r")
	alice.See("\nstill here")
	alice.Until("a prompt", atPrompt("alice", ""))
	alice.Send("quit\r")
	alice.Ends(0)
}

// A peer survives a command that panics. The stack goes to the log.
func TestPanicAtTerminal(t *testing.T) {
	t.Parallel()
	alice, bob := twoPeers(t, 24, 90)
	alice.Send("log on all.log\rtrouble panic\r")
	alice.See("error: the command panicked: it was no mistake")
	alice.Until("a prompt", atPrompt("alice", ""))
	if screen := alice.Output(); strings.Contains(screen, "goroutine") || strings.Contains(screen, ".go:") {
		t.Error("the stack is on the screen")
	}
	alice.Send("shell grep -c trouble_test.go all.log\r")
	alice.See("\n1\n")
	bob.Send("member info alice\r")
	bob.See("state    alive")
	alice.Send("quit\r")
	alice.Ends(0)
}

// The prompt is red while a member is suspected.
func TestRedPrompt(t *testing.T) {
	t.Parallel()
	boot := startBootstrap(t)
	alice := atTerminal(t, 24, 90, "peerlab", "peer", "--bootstrap", boot, "--name", "alice", "--profile", "fast", "--color", "always")
	alice.See("alice (1 alive)>")
	bob := atTerminal(t, 24, 90, "peerlab", "peer", "--bootstrap", boot, "--name", "bob", "--profile", "fast")
	bob.See("bob (2 alive)>")
	alice.See("alice (2 alive)>")
	bob.Signal(syscall.SIGSTOP)
	const red, blue = "\x1b[0;91;49malice", "\x1b[0;94;49malice"
	alice.UntilOutput("a red prompt", func(output string) bool { return strings.Contains(output, red) })
	bob.Signal(syscall.SIGCONT)
	alice.UntilOutput("a blue prompt", func(output string) bool {
		return strings.LastIndex(output, blue) > strings.LastIndex(output, red)
	})
	for _, peer := range []*ptytest.Terminal{alice, bob} {
		peer.Send("\x15quit\r")
		peer.Ends(0)
	}
}
