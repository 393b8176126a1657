package crew

import (
	"cmp"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
)

// This file formats the goroutine stacks that peers send or log when a command panics or hangs, so
// that a report can show where that happened.

// stackShown limits the lines of the stack that a peer sends for a command.
const stackShown = 80

// setStack keeps the place where the command panicked or waits. The caller holds the lock.
func (k *call) setStack(text string) {
	if text == "" { // it waits outside of the user's code
		return
	}
	k.stack = stackDetails(text)
}

// stackDetails returns the stack that a peer has sent as details of a failure.
func stackDetails(text string) []string {
	return phrase.Each(phrase.FirstLines(strings.Split(text, "\n"), stackShown), func(line string) string {
		return record.StackLabel + cutLine(line)
	})
}

// IsAttempt reports whether the running command with the ID step was sent by Try, as the commands
// of a workload are. The caller of Try gets the stack of such a command, and decides whether to
// show it.
func (c *Crew) IsAttempt(name string, step uint64) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	i := c.peers[name].instance
	return i != nil && i.calls[step] != nil && i.calls[step].sentByTry
}

// titledStack returns the stack below a line with the command and its error, or nil without a stack.
func (k *call) titledStack() []string {
	if k.stack == nil {
		return nil
	}
	why := cmp.Or(k.failure(MustPass), "passed")
	return append([]string{fmt.Sprintf("%s %s: %s", k.peer.Name, phrase.Shorten(k.line), phrase.Shorten(why))}, k.stack...)
}

// loggedStack matches the field "stack" of a log entry, as text or as JSON.
var loggedStack = regexp.MustCompile(`(?: stack=|,"stack":)("(?:[^"\\]|\\.)*")`)

// expandLoggedStack returns a line of a peer's output for people. A log entry with a stack becomes several lines.
func expandLoggedStack(line string) []string {
	field := loggedStack.FindStringSubmatch(line)
	if field == nil {
		return []string{cutLine(line)}
	}
	text, _ := strconv.Unquote(field[1]) // without a text, there are no lines
	var stack []string
	switch {
	case strings.Contains(text, "\npanic("):
		stack = command.PanicLines(text)
	case strings.Contains(text, "\n\t"):
		stack = command.WaitLines(text)
	case text != "": // the peer has shortened it
		stack = phrase.FirstLines(strings.Split(text, "\n"), stackShown)
	}
	if len(stack) == 0 {
		return []string{cutLine(line)}
	}
	title := cutLine(strings.Replace(line, field[0], "", 1))
	return append([]string{title}, phrase.Each(stack, func(l string) string { return "  " + cutLine(l) })...)
}
