package report

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"peerlab.example/peerlab/internal/record"
)

// This file encodes the log lines of peers for the HTML report. If they do not all fit, it keeps
// those around the focus: the time at which the page opens, which is that of the first failure, or
// else the end of the run.

// Log lines have their own size budget in a page, so that they never displace other events.
const (
	logBudget = 2_000_000 // bytes
	lineCost  = 16        // the bytes that a line needs besides its texts
)

// peerLog has the log lines of one peer, encoded for the page. Each line has one value in each column.
type peerLog struct {
	Peer  string   `json:"peer"`
	Time  []int64  `json:"t"` // microseconds
	Level []string `json:"level"`
	Text  []string `json:"text"`
	// Before and After count the earlier and later lines for which the page has no room.
	Before int `json:"before"`
	After  int `json:"after"`
}

// encodeRun returns the events of a finished run as one block, with its log lines apart from the
// others.
func encodeRun(r *record.Run) eventBlock {
	var others []record.Event
	lines := map[string][]record.Event{}
	for _, e := range r.Aligned() {
		if e.GetLogLine() == nil {
			others = append(others, e)
		} else {
			lines[e.GetNode()] = append(lines[e.GetNode()], e)
		}
	}
	f := failureOf(r)
	b := encode(others, f.focus(r), f)
	b.Logs, b.News = encodeLogs(lines, f.focus(r)), disseminationsOf(r, others)
	return b
}

// encodeLogs divides logBudget equally among the peers. What quiet peers do not use goes to the
// others.
func encodeLogs(lines map[string][]record.Event, focus time.Duration) []peerLog {
	sizes := map[string]int{}
	for peer, peerLines := range lines {
		for _, e := range peerLines {
			sizes[peer] += lineSize(e)
		}
	}
	peers := slices.SortedFunc(maps.Keys(lines), func(a, b string) int {
		return cmp.Or(cmp.Compare(sizes[a], sizes[b]), cmp.Compare(a, b))
	})
	var logs []peerLog
	room := logBudget
	for i, peer := range peers {
		peerLines := lines[peer]
		from, to, size := linesAround(peerLines, focus, room/(len(peers)-i))
		room -= size
		l := peerLog{Peer: shortText(peer), Before: from, After: len(peerLines) - to}
		for _, e := range peerLines[from:to] {
			level, text := lineTexts(e)
			l.Time = append(l.Time, max(e.At, 0).Microseconds())
			l.Level = append(l.Level, level)
			l.Text = append(l.Text, text)
		}
		logs = append(logs, l)
	}
	return logs
}

// linesAround returns the range and the total size of the lines nearest to focus that fit into room
// bytes.
func linesAround(lines []record.Event, focus time.Duration, room int) (from, to, size int) {
	from, _ = slices.BinarySearchFunc(lines, focus, func(e record.Event, t time.Duration) int { return cmp.Compare(e.At, t) })
	to = from
	for to-from < len(lines) {
		// Grow the range by the neighbouring line that is nearer to the focus.
		hasEarlier, hasLater := from > 0, to < len(lines)
		next := to
		if !hasLater || hasEarlier && focus-lines[from-1].At <= lines[to].At-focus {
			next = from - 1
		}
		grown := size + lineSize(lines[next])
		if grown > room {
			break
		}
		from, to, size = min(from, next), max(to, next+1), grown
	}
	return from, to, size
}

func lineTexts(e record.Event) (level, text string) {
	return cutTo(e.GetLogLine().GetLevel(), 16), tableText(e.GetLogLine().GetText())
}

func lineSize(e record.Event) int {
	level, text := lineTexts(e)
	return lineCost + len(level) + len(text)
}
