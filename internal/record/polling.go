package record

import (
	"fmt"
	"time"
)

// FoldedEvent is an event that stands for Count events. The last of them came at Until.
type FoldedEvent struct {
	Event
	Count int
	Until time.Duration
}

// Repeats returns a text such as " (12 times until 3.100 s)", or "" for a single event.
func (p FoldedEvent) Repeats() string {
	if p.Count < 2 {
		return ""
	}
	return fmt.Sprintf(" (%d times until %s)", p.Count, Seconds(p.Until))
}

// FoldPolling shortens a list of events in which a command was polled. If a process ran the same
// command several times in a row, each time with the same error or with none, those events become
// one.
func FoldPolling(events []Event) (out []FoldedEvent) {
	latest := map[processKey]int{} // the index in out of the latest command
	for _, e := range events {
		if c := e.GetCommand(); c != nil {
			of := processKey{e.GetNode(), e.Life}
			if i, ok := latest[of]; ok && out[i].GetCommand().GetLine() == c.GetLine() && out[i].GetCommand().GetError() == c.GetError() {
				out[i].Count, out[i].Until = out[i].Count+1, e.At
				continue
			}
			latest[of] = len(out)
		}
		out = append(out, FoldedEvent{e, 1, e.At})
	}
	return out
}
