//go:build linux || darwin || freebsd || netbsd || openbsd

package main

import (
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/testkit/need"
)

func TestSignalsAtTerminal(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		name, keys, see string
		signal          os.Signal
		code            int
	}{
		{"SIGTERM at the prompt", "half a li", "half a li", syscall.SIGTERM, 143},
		{"SIGTERM with the popup", "member info \t", "bob    alive", syscall.SIGTERM, 143},
		{"SIGTERM during a command", "trouble hang\r", "\nhanging", syscall.SIGTERM, 143},
		{"SIGHUP at the prompt", "", "", syscall.SIGHUP, 130},
		{"SIGINT at the prompt, and then quit", "half a li", "half a li", os.Interrupt, 0},
	} {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			alice, bob := twoPeers(t, 24, 90)
			alice.Send(tc.keys)
			alice.See(tc.see)
			alice.Signal(tc.signal)
			if tc.code == 0 {
				alice.Until("an empty line", atPrompt("alice", "")) // after quit, a late signal would end the process
				alice.Send("quit\r")
			}
			alice.Ends(tc.code)
			bob.See("* alice has left")
		})
	}
}

// Ctrl-Z does not stop a peer, with or without a console. The test runs a shell with job control,
// because Ctrl-Z stops no program without job control.
func TestCtrlZ(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct{ args, see, keys, end string }{
		"during a command":  {"", "alice (1 alive)>", "trouble hang\r", "\x03quit\r"},
		"without a console": {"--no-console", "serves gRPC", "", "\x03"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			shell := atTerminal(t, 24, 80, "sh", "-m", "-c", "troubled peer --name alice "+tc.args+"; echo the peer ended with $?")
			shell.See(tc.see)
			if tc.keys != "" {
				shell.Send(tc.keys)
				shell.See("\nhanging")
			}
			shell.Send("\x1a" + tc.end)
			shell.See("the peer ended with 0")
		})
	}
}

func TestInterruptAtTerminal(t *testing.T) {
	t.Parallel()
	alice := aloneAtTerminal(t, 24, 80, "troubled")
	alice.Send("trouble hang\r")
	alice.See("\nhanging")
	alice.Send("\x03")
	alice.See("interrupted")
	alice.Until("a prompt", atPrompt("alice", ""))
	alice.Send("echo this line goes\x03")
	alice.Until("an empty line", func(screen string) bool { return strings.HasSuffix(screen, "goes\nalice (1 alive)>") })
	alice.Send("echo still here\r")
	alice.See("\nstill here")
	alice.Until("a prompt", atPrompt("alice", ""))
	alice.Send("\x03")
	alice.See("to leave, type quit or press Ctrl-D\nalice (1 alive)>")
	alice.Send("\x03\x04")
	alice.Ends(0)
}

// While a pager runs, Ctrl-C goes to the pager. The terminal keeps its modes.
func TestInterruptInPager(t *testing.T) {
	t.Parallel()
	need.Programs(t, "less")
	alice := aloneAtTerminal(t, 8, 80, "env", "PAGER=less", "peerlab")
	alice.Send("help all\r")
	alice.See("development")
	alice.Send("\x03")
	alice.UntilOutput("the bell of less", func(output string) bool { return strings.Contains(output, "\a") })
	again := time.NewTicker(200 * time.Millisecond) // less may lose keys while it handles the signal
	defer again.Stop()
	for range 50 {
		if strings.Contains(alice.Screen(), "(END)") {
			break
		}
		alice.Send("G")
		<-again.C
	}
	alice.See("(END)")
	alice.Send("q")
	alice.Until("a prompt, and the screen as before", func(screen string) bool {
		return strings.HasSuffix(screen, "alice (1 alive)> help all\nalice (1 alive)>")
	})
	alice.Send("echo back again\r")
	alice.See("\nback again")
	alice.Until("a prompt", atPrompt("alice", ""))
	alice.Send("help all\r")
	alice.See("development")
	alice.Signal(syscall.SIGTERM) // ends the pager too
	alice.Ends(143)
}

// A command that ignores Ctrl-C is abandoned, with a warning.
func TestStuckCommand(t *testing.T) {
	t.Parallel()
	alice := aloneAtTerminal(t, 24, 100, "troubled")
	alice.Send("trouble stuck\r")
	alice.See("\nstuck")
	alice.Send("\x03")
	alice.See("interrupted: trouble stuck did not stop within 3s after it was cancelled, and may still be running\n")
	alice.Until("a prompt", atPrompt("alice", ""))
	alice.Send("quit\r")
	alice.Ends(0)
}
