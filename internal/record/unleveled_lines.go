package record

import (
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"
	"unicode"
)

// Many programs print their errors without a log level. This file selects the lines of that sort
// that a failure may quote.

// uninformative matches the lines that say little about a failure.
var uninformative = sync.OnceValue(func() *regexp.Regexp {
	const (
		request   = `\b(GET|HEAD|POST|PUT|PATCH|DELETE|OPTIONS)\s+"?/`
		status    = `\s[1-5]\d\d(\s|$)`
		accessLog = request + `.*` + status + `|` + status + `.*` + request
		stack     = `^(\s|goroutine \d|created by |\S+\(.*\)$|Traceback \()`
	)
	return regexp.MustCompile(accessLog + `|` + stack + `|^\PL*$`)
})

// unleveledKept limits the result of AppendUnleveled.
const unleveledKept = 32

// AppendUnleveled adds an event to the latest lines of a peer, if it is a log line without a level
// that may explain a failure. Of a series of lines that differ only in numbers, it keeps the first.
// It does not change the array of lines.
func AppendUnleveled(lines []Event, e Event) []Event {
	line := e.GetLogLine()
	if line == nil || line.GetLevel() != "" {
		return lines
	}
	if n := len(lines); n > 0 && lines[n-1].Life == e.Life && letters(lines[n-1]) == letters(e) {
		return lines
	}
	if uninformative().MatchString(line.GetText()) {
		return lines
	}
	return append(slices.Clip(lines[max(0, len(lines)+1-unleveledKept):]), e)
}

func letters(e Event) string {
	return strings.Join(strings.FieldsFunc(e.GetLogLine().GetText(), func(r rune) bool { return !unicode.IsLetter(r) }), " ")
}

// UnleveledLines returns what AppendUnleveled keeps of some events up to a moment, sorted by time. It
// leaves out what a process printed until it became ready.
func (r *Run) UnleveledLines(events []Event, moment time.Duration) (found []Event) {
	ready, byPeer := map[string][]time.Duration{}, map[string][]Event{}
	for _, l := range r.Lives {
		ready[l.Peer] = append(ready[l.Peer], l.Ready)
	}
	for _, e := range events {
		if times := ready[e.GetNode()]; e.Life < len(times) && times[e.Life] < e.At && e.At <= moment {
			byPeer[e.GetNode()] = AppendUnleveled(byPeer[e.GetNode()], e)
		}
	}
	for _, peer := range r.Peers {
		found = append(found, byPeer[peer]...)
	}
	return sortedByTime(found)
}
