package prompt

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/crew"
	"peerlab.example/peerlab/internal/testcoord/expect"
	"peerlab.example/peerlab/internal/testcoord/words"
)

// This file implements the prompt's commands "events" and "logs", which list what the run has
// recorded so far. Both can be limited to some peers, as in "events alice message from=bob".

// linesListed is how many of the latest events or log lines a terminal shows without a pipe.
const linesListed = 40

// isTraced reports whether peerlab recorded an event by tracing traffic or capturing a log. There
// can be very many such events.
func isTraced(e record.Event) bool { return event.TracedVia(e.Event) != "" || e.CapturedOutside() }

// parseEventFilter parses a filter such as "message from=alice". It has the same syntax as
// "expect WHO event …" in a suite, but also matches traced events.
func parseEventFilter(run *record.Run, text string) (func(record.Event) bool, error) {
	l := words.Line{No: 1, Src: "event " + text}
	if err := l.Split(nil); err != nil {
		return nil, err
	}
	want, err := expect.ReadEach(&expect.Env{Names: words.NewNames(run.Peers...)}, l.After(1)) // skip "event"
	if err != nil {
		return nil, err
	}
	occurred := func(e record.Event) bool { return e.GetCustom().GetKind() == want.Kind }
	// An unknown kind is taken as one of the application's own. If no such event exists, and the
	// name is close to a built-in kind, it is probably a typo.
	if near := expect.NearestKind(want.Kind); want.CustomKind && near != "" && !slices.ContainsFunc(run.Events, occurred) {
		return nil, fmt.Errorf("no %q event was recorded; did you mean %q?", want.Kind, near)
	}
	// Match events regardless of how they were recorded.
	want.IgnoreTraced, want.IgnoreFromLogs = false, false
	return func(e record.Event) bool { return want.Matches(e.Event) }, nil
}

// filterEvents returns the matching events of a run in the order of their times.
func filterEvents(run *record.Run, match func(record.Event) bool) []record.Event {
	found := slices.DeleteFunc(slices.Clone(run.Events), func(e record.Event) bool { return !match(e) })
	slices.SortStableFunc(found, func(a, b record.Event) int { return cmp.Compare(a.At, b.At) })
	return found
}

// recordSoFar returns the record up to now. It includes the latest lines of long logs, which are
// otherwise only added at the end of the run.
func (p *Prompt) recordSoFar() *record.Run {
	// In a replay, the whole run is already known. Hide the events after the current virtual time.
	// This does not apply once the replay has diverged from the original run (forked).
	if m, is := p.runner.(*replayRunner); is && !m.forked {
		run := *m.run.Run
		run.Events = filterEvents(&run, func(e record.Event) bool { return e.At <= m.run.Now })
		return &run
	}
	run := p.runner.Record()
	if p.peers != nil {
		lines, dropped := p.peers.PendingLines()
		run.Events = slices.Concat(run.Events, lines)
		if dropped > 0 {
			// run.LeftOut cannot have this key yet: the record gets it only when the excerpts of
			// the logs end, and no lines are pending after that.
			counts := map[string]uint64{crew.LeftOutLines: dropped}
			maps.Copy(counts, run.LeftOut)
			run.LeftOut = counts
		}
	}
	return run
}

// events implements the builtin "events [WHO] [KIND [TEST…]]".
func (p *Prompt) events(_ context.Context, text string) (string, error) {
	run := p.recordSoFar()
	first, rest, _ := strings.Cut(text, " ")
	peers, err := p.suite.Select(first)
	if err == nil { // otherwise, the first word names no peers, and belongs to the filter
		text = strings.TrimSpace(rest)
	}
	// Without a filter, hide commands and traced events, which are too many, but show what routers
	// did.
	match := func(e record.Event) bool {
		return e.GetCommand() == nil && !isTraced(e) || e.GetNetTrace().GetRouter() != ""
	}
	if text != "" {
		if match, err = parseEventFilter(run, text); err != nil {
			return "", err
		}
	}
	found := filterEvents(run, func(e record.Event) bool {
		return (peers == nil || slices.Contains(peers, e.GetNode())) && match(e)
	})
	if p.piped() {
		return p.list(run, phrase.Each(found, record.Event.String), "event"), nil
	}
	// A command that was polled gets one line, with a note such as "(12 times until 3.100 s)".
	folded := phrase.Each(record.FoldPolling(found), func(e record.FoldedEvent) string { return e.String() + e.Repeats() })
	return p.list(run, folded, "event"), nil
}

// logs implements the builtin "logs [WHO]".
func (p *Prompt) logs(_ context.Context, who string) (string, error) {
	peers, err := p.suite.Select(cmp.Or(strings.Join(strings.Fields(who), ","), "all"))
	if err != nil {
		return "", err
	}
	run := p.recordSoFar()
	found := filterEvents(run, func(e record.Event) bool { return e.GetLogLine() != nil && slices.Contains(peers, e.GetNode()) })
	return p.list(run, phrase.Each(found, func(e record.Event) string {
		text := e.GetLogLine().GetText()
		if level := e.GetLogLine().GetLevel(); level != "" {
			text = level + " " + text
		}
		return fmt.Sprintf("%.3fs %s: %s", e.At.Seconds(), e.GetNode(), text)
	}), "log line"), nil
}

// list formats the results of "events" or "logs", with notes on what was omitted. A pipe gets only
// the results.
func (p *Prompt) list(run *record.Run, found []string, noun string) string {
	found = phrase.Each(found, phrase.Clean)
	if p.piped() {
		return strings.Join(found, "\n")
	}
	var lines []string
	if earlier := len(found) - linesListed; earlier > 0 && p.hasEditor() {
		lines, found = []string{"… " + phrase.Counted(earlier, "earlier "+noun) + "; add | less to see all"}, found[earlier:]
	}
	lines = append(lines, found...)
	if len(found) == 0 {
		lines = []string{"no such " + noun + " so far"}
	}
	for _, what := range slices.Sorted(maps.Keys(run.LeftOut)) {
		lines = append(lines, fmt.Sprintf("note: %d %s were not recorded: limit reached", run.LeftOut[what], what))
	}
	return strings.Join(lines, "\n")
}
