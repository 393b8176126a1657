//go:build linux || darwin || freebsd || netbsd || openbsd

package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"peerlab.example/peerlab/internal/testkit/testfile"
)

// TestLab is the first session of a new user: three peers, a split network, and a suite of it.
func TestLab(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	lab := atTerminal(t, 50, 100, "peerlab", "lab")
	lab.See("alice, bob and carol are running")
	lab.Until("a prompt", atPrompt("lab", ""))
	lab.Send("alice msg hello\r")
	lab.Until("the message at both", showsNews("<alice> hello", "bob", "carol"))
	lab.Send("lab partition alice | bob carol\r")
	lab.Until("the loss at both", showsNews("lost alice", "bob", "carol"))
	lab.See("alice | lost bob")
	lab.Send("expect alice within 20s members lost = 2\r")
	lab.See("\nok")
	lab.Send("view\r")
	lab.See("bob    lost   up     alive\n")
	lab.See("fault: partition alice | bob carol as lab1\nlab (1 fault)>")
	lab.Send("expect all within 1s members alive = 3\r")
	lab.See("waiting for ")
	lab.See("FAIL  timed out after 1s")
	lab.Until("no status line", func(screen string) bool { return !strings.Contains(screen, "waiting for") })
	lab.Send("why\r")
	lab.See("seen    alice  1 alive (alice), 2 lost (bob carol)")
	lab.Send("lab heal\r")
	lab.See("alice | found ")
	lab.Send("bob sleep 1h\r")
	lab.See("waiting for bob; Ctrl-C stops this line")
	lab.Send("\x03")
	lab.See("interrupted")
	lab.Send("repeat 2 as i\r  carol echo round $i\rend\r")
	lab.See("carol | round 2")
	file := filepath.Join(dir, "split.lab")
	lab.Send("save " + file + "\r")
	lab.See("split.lab is saved, and passes")
	text, err := os.ReadFile(file)
	if err != nil || !regexp.MustCompile(`(?m)^expect  \S+ within \S+ members lost = `).Match(text) {
		t.Errorf("the suite does not wait until the peers notice the split (error %v):\n%s", err, text)
	}
	lab.Send("\x04")
	lab.Ends(0)
}

// showsNews returns a test for a screen on which each of the peers has this news. Peers share a line only
// if their news arrive together, which depends on the scheduler.
func showsNews(text string, peers ...string) func(screen string) bool {
	return func(screen string) bool {
		for _, peer := range peers {
			if !regexp.MustCompile(` ` + peer + `[a-z ]* \| ` + regexp.QuoteMeta(text)).MatchString(screen) {
				return false
			}
		}
		return true
	}
}

// TestLabOfOwnProgram checks the lab of a program with its own application. It reports a crashed peer at
// once, with its last words.
func TestLabOfOwnProgram(t *testing.T) {
	t.Parallel()
	lab := atTerminal(t, 60, 100, "troubled", "lab", "2")
	lab.See("alice trouble where alice")
	lab.Until("a prompt", atPrompt("lab", ""))
	lab.Send("alice trouble crash &\r")
	lab.See("panic: it was meant")
	lab.Send("bob trouble hang\r")
	lab.See("waiting for bob")
	lab.Send("\x03")
	lab.See("interrupted")
	lab.Send("quit\r")
	lab.Ends(0)
}

// TestLabCompletion checks that a lab completes the words of suites, peers and their commands.
func TestLabCompletion(t *testing.T) {
	t.Parallel()
	lab := atTerminal(t, 40, 100, "peerlab", "lab", "left", "right")
	lab.Until("a prompt", atPrompt("lab", ""))
	lab.Send("left mem\t")
	lab.See("lab> left member")
	lab.Send("\x15left tell r\t")
	lab.See("lab> left tell right")
	lab.Send("\x15view --watch\r")
	lab.See("Ctrl-C ends the watch")
	lab.Send("\x03")
	lab.Until("a prompt", atPrompt("lab", ""))
	lab.Send("\x15lab par\t")
	lab.See("lab> lab partition")
	lab.Send(" ri\t | left\r")
	lab.See("lab (1 fault)>")
	lab.Send("lab heal la\t")
	lab.See("lab heal lab1")
	lab.Send("\r")
	lab.Until("no fault", atPrompt("lab", ""))
	lab.Send("quit\r")
	lab.Ends(0)
}

// TestStepAndKeep checks that coordinator run opens the prompt of a lab before each step, and after a
// failure.
func TestStepAndKeep(t *testing.T) {
	t.Parallel()
	file := testfile.Temp(t, "a.lab", "alice echo one\nalice echo two\nexpect alice within 1ms members alive = 5\n")
	run := atTerminal(t, 40, 100, "peerlab", "coordinator", "run", "--step", file)
	run.See("next            1  alice echo one\nstep>")
	run.Send("alice echo by hand\r")
	run.See("alice | by hand")
	run.Send("\r")
	run.See("next            2  alice echo two\nstep>")
	run.Send("continue\r")
	run.See("FAIL a")
	run.Ends(1)

	run = atTerminal(t, 40, 100, "peerlab", "coordinator", "run", "--keep", file)
	run.See("the peers keep running until Ctrl-D")
	run.See("lab>")
	run.Send("alice sleep 1h\r")
	run.See("waiting for alice")
	run.Send("\x03") // stops only this line
	run.See("interrupted")
	run.Send("alice echo still here\r")
	run.See("alice | still here")
	run.Send("\x04")
	run.See("FAIL a")
	run.Ends(1)

	run = atTerminal(t, 40, 100, "peerlab", "coordinator", "run", "--step", file)
	run.See("step>")
	run.Send("alice sleep 1h &\r")
	run.Until("a prompt", atPrompt("step", ""))
	run.Send("quit\r")
	run.Ends(130)

	testfile.Write(t, file, "alice echo one\nalice sleep 1h\n")
	run = atTerminal(t, 40, 100, "peerlab", "coordinator", "run", "--keep", file)
	run.See("alice echo one")
	run.Send("\x03")
	run.Ends(130)
}
