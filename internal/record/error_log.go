package record

import (
	"cmp"
	"fmt"
	"slices"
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
	slices.SortStableFunc(found, func(a, b Event) int { return cmp.Compare(a.At, b.At) })
	return found
}

// ErrorLines formats the latest few of the logged errors. It limits the lines of each peer, so that
// a noisy peer cannot crowd out the others.
func ErrorLines(logged []Event) (lines []string) {
	const most, mostEach, width = 4, 2, 300
	shown := map[string]int{} // by peer
	for _, e := range slices.Backward(logged) {
		if shown[e.GetNode()]++; shown[e.GetNode()] > mostEach || len(lines) == most {
			continue
		}
		text := []rune(e.GetLogLine().GetText())
		if len(text) > width {
			text = append(text[:width], '…')
		}
		lines = slices.Insert(lines, 0, fmt.Sprintf("%s at %s: %s", e.GetNode(), Seconds(e.At), string(text)))
	}
	return lines
}
