package record

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
)

// IsError reports whether the event is a log line with the level "error".
func (e Event) IsError() bool { return e.GetLogLine().GetLevel() == "error" }

// LoggedErrors returns the errors that some peers wrote between two times.
func LoggedErrors(events []Event, peers []string, from, to time.Duration) (found []Event) {
	concerned := phrase.In(peers)
	for _, e := range events {
		if e.IsError() && from <= e.At && e.At <= to && concerned(e.GetNode()) {
			found = append(found, e)
		}
	}
	return sortedByTime(found)
}

// LinesWith returns the log lines that have a value as a whole token. A part of a longer word or
// number, such as the fraction of a timestamp, does not count.
func LinesWith(events []Event, value string) (found []Event) {
	const before, after = `(^|[^\pL\d.]|(^|\D)\.)`, `($|[^\pL\d.]|\.($|\D))`
	token := regexp.MustCompile(before + regexp.QuoteMeta(value) + after)
	for _, e := range events {
		// Contains is much faster, and rules out almost all lines.
		if text := e.GetLogLine().GetText(); strings.Contains(text, value) && token.MatchString(text) {
			found = append(found, e)
		}
	}
	return found
}

// LogLinesShown is the number of log lines that an explanation has room for.
const LogLinesShown = 4

// FailureLog has the log lines that may explain a failure. Each list is sorted by time.
type FailureLog struct {
	// WithValue has the lines of any peer that contain the lost or repeated value.
	WithValue []Event
	// SinceFault has the errors of any peer since the first fault.
	SinceFault []Event
	// AtFailed has the errors of the peers at which the check failed.
	AtFailed []Event
	// Unleveled has the lines without a level of those peers, and OthersUnleveled those of the other
	// peers since the first fault. See Run.UnleveledLines.
	Unleveled, OthersUnleveled []Event
}

// Lines selects a few lines, and formats them in the order of time. The peer that fails a check is
// often not the broken one, so each peer's last error comes before the second error of any.
func (l FailureLog) Lines() (lines []string) {
	candidates := slices.Concat(
		l.WithValue[max(0, len(l.WithValue)-1):],
		lastOfEachPeer(l.AtFailed, 1), lastOfEachPeer(l.SinceFault, 1),
		lastOfEachPeer(l.WithValue, 1), lastOfEachPeer(l.Unleveled, 1), lastOfEachPeer(l.WithValue, LogLinesShown),
		lastOfEachPeer(l.AtFailed, 2), lastOfEachPeer(l.Unleveled, 2), lastOfEachPeer(l.OthersUnleveled, 1),
	)
	var shown []Event
	for _, e := range candidates {
		same := func(other Event) bool { return formatLogLine(other) == formatLogLine(e) }
		if len(shown) < LogLinesShown && !slices.ContainsFunc(shown, same) {
			shown = slices.Insert(shown, 0, e) // lines with the same time keep the order of their log
		}
	}
	for _, e := range sortedByTime(shown) {
		lines = append(lines, formatLogLine(e))
	}
	return lines
}

// lastOfEachPeer returns the last n events of each peer, the latest first.
func lastOfEachPeer(events []Event, n int) (last []Event) {
	seen := map[string]int{} // by peer
	for _, e := range slices.Backward(events) {
		if seen[e.GetNode()]++; seen[e.GetNode()] <= n {
			last = append(last, e)
		}
	}
	return last
}

func sortedByTime(events []Event) []Event {
	slices.SortStableFunc(events, func(a, b Event) int { return cmp.Compare(a.At, b.At) })
	return events
}

func formatLogLine(e Event) string {
	return fmt.Sprintf("%s at %s: %s", e.GetNode(), Seconds(e.At), e.GetLogLine().GetText())
}

// ShortLogged returns Logged with long lines truncated. The record keeps them whole.
func (e Explanation) ShortLogged() []string {
	const width = 320
	return phrase.Each(e.Logged, func(line string) string {
		if text := []rune(line); len(text) > width {
			return string(text[:width]) + "…"
		}
		return line
	})
}
