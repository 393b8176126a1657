package prompt

import (
	"fmt"
	"slices"
	"time"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
)

// This file inspects the events of a simulated run for its replay, in which the user jumps to any
// virtual time and types commands there. It finds the events to which "next" and "prev" jump, and
// notices when a typed command has made the replay diverge from the original run.

// find returns the events that match a filter such as "message from=alice". An empty filter matches
// all but commands and log lines, and "disagreement" finds where peers begin to disagree about a
// member.
func (r *replayRunner) find(text string) ([]record.Event, error) {
	run := r.run.Run
	if text == "disagreement" {
		return disagreements(run), nil
	}
	if text == "" {
		return filterEvents(run, func(e record.Event) bool { return e.GetCommand() == nil && e.GetLogLine() == nil }), nil
	}
	match, err := parseEventFilter(run, text)
	if err != nil {
		return nil, err
	}
	return filterEvents(run, match), nil
}

// pausedTimeError returns the error for a line that cannot finish while virtual time is paused. It
// names the peers that are down, because during chaos, a command waits until its peer is back.
func pausedTimeError(run *record.Run, now time.Duration) error {
	h := run.Until(run.Duration)
	down := slices.DeleteFunc(slices.Clone(run.Peers), func(peer string) bool {
		_, running := h.LifeAt(peer, now)
		return running
	})
	err := fmt.Errorf("this line must wait, but virtual time is paused at %s; \"go\" resumes it", Seconds(now))
	if len(down) > 0 {
		return fmt.Errorf("%w. Currently down: %s", err, phrase.JoinFirst(down, 5, ", "))
	}
	return err
}

// divergesFromRun reports whether a line has changed the run. events[first:] were recorded during
// the line. Those that the original run also has at about the same time do not count.
func divergesFromRun(run *record.Run, events []record.Event, first int) bool {
	for _, e := range events[first:] {
		if e.GetCommand() == nil && !isTraced(e) && occurrences(events, e) > occurrences(run.Events, e) {
			return true
		}
	}
	return false
}

// occurrences counts the events of the same peer with the same text as e, up to shortly after e.
func occurrences(events []record.Event, e record.Event) (n int) {
	line := event.Line(e.Event)
	for _, other := range events {
		if other.At <= e.At+pausedLineTimeout && other.GetNode() == e.GetNode() && event.Line(other.Event) == line {
			n++
		}
	}
	return n
}

// disagreements returns the events at which running peers begin to disagree about the state of a
// member.
func disagreements(run *record.Run) []record.Event {
	var out []record.Event
	views, lives, differedBefore := map[string]record.Members{}, map[string]int{}, false
	h := run.Until(run.Duration)
	for _, e := range run.Events {
		viewer := e.GetNode()
		// Life numbers the processes of a peer. A restarted peer begins with an empty view.
		if views[viewer] == nil || lives[viewer] != e.Life {
			views[viewer], lives[viewer] = record.Members{}, e.Life
		}
		views[viewer].Take(e)
		if member, _ := record.MemberOf(e.Event); member == nil {
			continue
		}
		differ := viewsDiffer(h, e.At, views)
		if differ && !differedBefore {
			out = append(out, e)
		}
		differedBefore = differ
	}
	return out
}

// viewsDiffer reports whether two running peers see any member in different states.
func viewsDiffer(h *record.History, at time.Duration, views map[string]record.Members) bool {
	for _, name := range h.Peers {
		states := map[app.State]bool{}
		for viewer, members := range views {
			if _, running := h.LifeAt(viewer, at); running && len(members) > 0 {
				states[members[name].State] = true
			}
		}
		if len(states) > 1 {
			return true
		}
	}
	return false
}
