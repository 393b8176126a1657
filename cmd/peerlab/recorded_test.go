//go:build linux || darwin || freebsd || netbsd || openbsd

package main

import (
	"flag"
	"regexp"
	"strings"
	"testing"

	"peerlab.example/peerlab/internal/console/term/ptytest"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

var update = flag.Bool("update", false, "record the session of TestRecordedSession again")

// scene is a part of the recorded session.
type scene struct {
	title string
	lines []string // each is typed with Enter
	typed string   // typed without Enter, at the end
	shows string   // what the screen must show after typed
	page  bool     // whether docs/console.md shows the scene
}

var scenes = []scene{
	{title: "Complete a command", typed: "member in", shows: "show details of a member"},
	{title: "Complete a member", typed: "member info b", shows: "bob  alive", page: true},
	{title: "Mistakes", lines: []string{"mesg hello", "member inof bob", "member list --stat alive", "echo ${never closed"}},
	{title: "Chat", lines: []string{"mesg hello bob", "msg hello bob"}, page: true},
	{title: "A private message", lines: []string{"tell bob only you can read this"}},
	{title: "Variables", lines: []string{"n = member count", "echo $n of us, and '$n' is text"}, page: true},
	{title: "Variables with a text", lines: []string{"set greeting \"good morning\"", "msg $greeting"}},
	{title: "Pipes, files and formats", lines: []string{
		"member list | grep -c alive", "member count > count.txt", "shell cat count.txt", "set output yaml", "log level", "set output json", "member count", "set output table",
	}},
	{title: "Data that all members have", lines: []string{"broadcast add colour light blue", "broadcast add shape round", "broadcast del shape", "watch -n 100ms -c 2 broadcast list"}},
	{title: "Aliases and history", lines: []string{"alias who = member list --state", "time who lost", "history alias", "!alias"}},
	{title: "Settings", lines: []string{"log level error", "log component membership disabled", "config show log-level --origin", "config set gossip-nodes 4", "config set listen 127.0.0.1:1"}},
	{title: "Help", lines: []string{"help watch"}},
}

// sessionBlock matches the session in docs/console.md.
var sessionBlock = regexp.MustCompile("(?s)(<!-- Recorded by TestRecordedSession[^\n]*-->\n\n```console\n).*?(```\n)")

// TestRecordedSession types a session into a real peer on a real terminal, and compares the screen
// with testdata/session.txt and docs/console.md. To record the session again, run:
//
//	go test ./cmd/peerlab -run RecordedSession -update
func TestRecordedSession(t *testing.T) {
	t.Parallel()
	boot := startBootstrap(t)
	alice := atTerminal(t, 250, 100, "peerlab", "peer", "--bootstrap", boot, "--name", "alice", "--log-level", "error")
	alice.See("alice is alone so far")
	bob := atTerminal(t, 24, 90, "peerlab", "peer", "--bootstrap", boot, "--name", "bob")
	bob.See("bob (2 alive)>")
	alice.Until("bob in the chat", func(screen string) bool {
		return strings.Contains(screen, "* bob joined") && atPrompt("alice", "")(screen)
	})
	var session, short strings.Builder
	from := 0
	for _, s := range scenes {
		var seen string
		seen, from = record(alice, s, from)
		session.WriteString("== " + s.title + "\n" + seen)
		if s.page {
			short.WriteString(seen)
		}
	}
	whole := masked(session.String())
	checkRecorded(t, "testdata/session.txt", func(string) string { return whole })
	checkRecorded(t, "../../docs/console.md", func(page string) string {
		parts := sessionBlock.FindStringSubmatch(page)
		if parts == nil {
			t.Fatal("docs/console.md has no session")
		}
		return strings.Replace(page, parts[0], parts[1]+masked(short.String())+parts[2], 1)
	})
	for _, peer := range []*ptytest.Terminal{alice, bob} {
		peer.Send("quit\r")
		peer.Ends(0)
	}
}

// checkRecorded checks that a file has its current content, which change returns. With -update, it
// writes the file.
func checkRecorded(t *testing.T, file string, change func(old string) string) {
	t.Helper()
	testfile.Golden(t, file, change(testfile.Read(t, file)), *update)
}

// record plays a scene, and returns its lines. The screen still shows earlier scenes, so record
// takes the index of the scene's first line, and returns the index for the next scene.
func record(p *ptytest.Terminal, s scene, from int) (seen string, next int) {
	for _, line := range s.lines {
		p.Send(line + "\r")
		p.Until("the prompt after "+line, func(screen string) bool {
			return strings.Contains(screen, "> "+line) && atPrompt("alice", "")(screen)
		})
	}
	if s.typed != "" {
		p.Send(s.typed)
		p.See(s.shows)
	}
	lines := strings.Split(p.Screen(), "\n")
	if s.typed != "" {
		p.Send("\x15")
		p.Until("an empty line", atPrompt("alice", ""))
		next = len(strings.Split(p.Screen(), "\n")) - 1
	} else {
		next = len(lines) - 1
		lines = lines[:next] // without the empty prompt
	}
	return strings.Join(lines[from:], "\n") + "\n", next
}

// masked replaces values that differ between sessions.
func masked(session string) string {
	for _, m := range []struct{ pattern, mask string }{
		{`127\.0\.0\.1:\d{4,5}`, "127.0.0.1:PORT"},
		{`\b\d\d:\d\d:\d\d(\.\d{3})?\b`, "12:00:00"},
		{`\b\d+(\.\d+)?(µs|ms|s)$`, "0.4ms"},
		{`( +bob  alive).*`, "$1, 0.4ms"}, // the round-trip time may still be missing
	} {
		session = regexp.MustCompile("(?m)"+m.pattern).ReplaceAllString(session, m.mask)
	}
	return session
}
