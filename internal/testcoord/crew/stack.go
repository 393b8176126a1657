package crew

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strings"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/testcoord/record"
)

// stackShown limits the lines of the stack that a peer sends for a command.
const stackShown = 80

// setStack keeps the place where the command panicked or waits. The caller holds the lock.
func (k *call) setStack(text string) {
	k.stack = command.Each(record.FirstLines(strings.Split(text, "\n"), stackShown), func(line string) string {
		return record.StackLabel + cutLine(line)
	})
}

// titledStack returns the stack below a line with the command and its error, or nil without a stack.
func (k *call) titledStack() []string {
	if k.stack == nil {
		return nil
	}
	why := cmp.Or(k.failure(MustPass), "passed")
	return append([]string{fmt.Sprintf("%s %s: %s", k.peer.Name, record.Shorten(k.line), record.Shorten(why))}, k.stack...)
}

// readable returns a line of a peer's output for people. A log entry with a stack becomes several lines.
func readable(line string) []string {
	var entry struct{ Message, Panic, Stack string }
	if json.Unmarshal([]byte(line), &entry) != nil || entry.Stack == "" {
		return []string{cutLine(line)}
	}
	title, stack := entry.Message, command.WaitLines(entry.Stack)
	if entry.Panic != "" {
		title, stack = title+": "+entry.Panic, command.PanicLines(entry.Stack)
	}
	if len(stack) == 0 {
		return []string{cutLine(line)}
	}
	return append([]string{cutLine(title)}, command.Each(stack, func(l string) string { return "  " + cutLine(l) })...)
}
