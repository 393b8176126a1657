package sim

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/crew"
)

// This file builds record.OutputLog: the output of all peers, with their starts, exits and faults.

// logLine is a line of that log. Its text includes the time and the newline.
type logLine struct {
	at   time.Duration
	text string
}

// newLogLine formats a line as a simulation in one process does.
func newLogLine(at time.Duration, source, text string) logLine {
	at = at.Round(100 * time.Microsecond)
	return logLine{at, fmt.Sprintf("%.4fs %s: %s\n", at.Seconds(), source, phrase.Clean(text))}
}

// outputLog merges the output of peers with their starts, exits and faults.
func outputLog(run *record.Run, output []logLine) string {
	lines := slices.Concat(lifeLines(run.Lives), faultLines(run), output)
	slices.SortStableFunc(lines, func(a, b logLine) int { return cmp.Compare(a.at, b.at) })
	return strings.Join(phrase.Each(lines, func(l logLine) string { return l.text }), "")
}

// recordedOutput returns the log lines in the record of a run.
func recordedOutput(run *record.Run) (lines []logLine) {
	if n := run.LeftOut[crew.LeftOutLines]; n > 0 {
		lines = append(lines, newLogLine(0, "lab", fmt.Sprintf("lines omitted from the middle of long logs: %d", n)))
	}
	for _, e := range run.Aligned() {
		if line := e.GetLogLine(); line != nil {
			text := line.GetText()
			if level := line.GetLevel(); level != "" {
				text = level + " " + text
			}
			lines = append(lines, newLogLine(e.At, e.GetNode(), text))
		}
	}
	return lines
}

// printedOutput returns the lines that a simulation in one process has printed. Unlike the record,
// they are complete after a panic. A line without a time, as in a stack, follows the one before it.
func printedOutput(stderr string) (lines []logLine) {
	var latest time.Duration
	for text := range strings.Lines(stderr) {
		stamp, _, _ := strings.Cut(text, " ")
		if at, err := time.ParseDuration(stamp); err == nil {
			latest = max(latest, at)
		}
		lines = append(lines, logLine{latest, strings.TrimSuffix(text, "\n") + "\n"})
	}
	return lines
}

// lifeLines returns a line for each start and exit of a peer.
func lifeLines(lives []record.Life) (lines []logLine) {
	exits := map[string]int{} // by peer: the index of its latest exit in lines
	for _, l := range lives {
		start := newLogLine(l.From, "lab", "start "+l.Peer)
		if i, ok := exits[l.Peer]; ok {
			lines[i].at = min(lines[i].at, start.at) // a restart may take no time
		}
		lines = append(lines, start)
		if !l.Ended() {
			continue
		}
		text := l.End + " " + l.Peer
		if l.End == "died" {
			text = l.Peer + " died"
		} else if l.Kill != "" {
			text += " (" + l.Kill + ")"
		}
		exit := newLogLine(l.To, "lab", text)
		exit.at++ // after the last output, which may have the same time
		exits[l.Peer] = len(lines)
		lines = append(lines, exit)
	}
	return lines
}

// faultLines returns a line for the start and the end of each fault that takes no peer down.
func faultLines(run *record.Run) (lines []logLine) {
	for _, e := range run.Until(run.Duration).Episodes() {
		if e.Down != "" {
			continue
		}
		lines = append(lines, newLogLine(e.From, "lab", e.Until(record.Seconds)))
		if e.Over && e.To > e.From {
			lines = append(lines, newLogLine(e.To, "lab", "end of "+e.Text))
		}
	}
	return lines
}
