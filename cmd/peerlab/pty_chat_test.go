//go:build linux || darwin || freebsd || netbsd || openbsd

package main

import (
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"peerlab.example/peerlab/internal/bootstrap/store/storetest"
	"peerlab.example/peerlab/internal/console/term/ptytest"
)

// TestLonePeer checks that a peer without others shows which command to run next.
func TestLonePeer(t *testing.T) {
	t.Parallel()
	alice := atTerminal(t, 24, 90, "peerlab", "peer", "--name", "alice")
	alice.See("alice is alone. To let peers find each other, run in another terminal:\n  peerlab bootstrap\n")
	alice.Send("quit\r")
	alice.Ends(0)
	boot := startBootstrap(t)
	alice = atTerminal(t, 24, 90, "peerlab", "peer", "--name", "alice", "--bootstrap", boot)
	alice.See("alice is alone so far. To add a peer, run in another terminal:\n  peerlab peer --bootstrap " + boot + "\n")
	// The hint can come before the prompt. Linux turns a Ctrl-D that is typed before raw mode into NUL.
	alice.Until("a prompt", atPrompt("alice", ""))
	alice.Send("\x04")
	alice.Ends(0)
}

// TestPromptWithoutBootstrap checks that the prompt soon shows that the bootstrap service is down,
// even if the peer renews its lease much later.
func TestPromptWithoutBootstrap(t *testing.T) {
	t.Parallel()
	boot, kill := startBootstrapAt(t, storetest.FreeAddr(t)) // until the restart, no other process gets this port
	if out, err := exec.Command("peerlab", "peer", "--bootstrap", boot, "-e", "bootstrap config --lease 1h").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	alice := atTerminal(t, 24, 90, "peerlab", "peer", "--name", "alice", "--bootstrap", boot)
	alice.See("alice is alone so far")
	kill()
	alice.See("alice (1 alive, no bootstrap)>")
	startBootstrapAt(t, boot)
	alice.Until("a prompt without the warning", func(screen string) bool { return strings.HasSuffix(screen, "alice (1 alive)>") })
	alice.Send("\x04")
	alice.Ends(0)
}

func TestChatAtTerminal(t *testing.T) {
	t.Parallel()
	alice, bob := twoPeers(t, 24, 90)
	alice.Send("msg hello\r")
	alice.Until("the time and her own message", regexp.MustCompile(`(?m)^\d\d:\d\d:\d\d <alice> hello$`).MatchString)
	bob.See("<alice> hello")
	bob.Send("set timestamps off\rtell alice only you\r")
	bob.See("\n<bob -> alice> only you\n")
	alice.See("<bob -> alice> only you")

	// In a conversation, each line is a message, unless it begins with /.
	alice.Send("chat talk\r")
	alice.See("alice (2 alive) talk>")
	alice.Send("quit; it's 5 > 3 | !!\r")
	bob.See("\n<alice> quit; it's 5 > 3 | !!\n")
	alice.Send("\x12talk")
	alice.See("(failed reverse-i-search)`talk'") // in a conversation, Ctrl-R does not search the console's commands
	alice.Send("\x07/member count\r")
	alice.See("/member count\n2\n")
	alice.Send("\x03")
	alice.See("to leave, type /quit or press Ctrl-D\n")
	alice.Send("\x04")
	alice.See("The conversation has ended")
	alice.Until("a prompt", atPrompt("alice", ""))
	alice.Send("\x1b[A")
	alice.Until("the last command", atPrompt("alice", "chat talk"))
	alice.Send("\x03")
	alice.Until("a prompt", atPrompt("alice", ""))

	// A remote console has conversations too.
	addr := address.FindStringSubmatch(alice.Output())[1]
	remote := atTerminal(t, 24, 90, "peerlab", "console", addr)
	remote.See("(2 alive)>")
	remote.Send("chat talk\r")
	remote.See("(2 alive) talk>")
	remote.Send("from elsewhere\r")
	remote.See("<alice> from elsewhere")
	bob.See("<alice> from elsewhere")
	remote.Send("/quit\r")
	remote.Until("a prompt", atPrompt("alice@"+addr, ""))
	remote.Send("\x04")
	remote.Ends(0)
	for _, peer := range []*ptytest.Terminal{alice, bob} {
		peer.Send("\x04")
		peer.Ends(0)
	}
}
