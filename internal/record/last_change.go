package record

import (
	"slices"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/lib/phrase"
)

// If a suite waits in vain for some state, it helps to know when the system stopped making
// progress. This file finds that moment. It uses events, and "readings": the states that rules have
// sampled at peers. The subject of a reading is the command or metric that was sampled.

// NamesMembers reports whether a command, or the subject of readings, belongs to peerlab's own gossip.
func NamesMembers(line string) bool {
	first, rest, _ := strings.Cut(line, " ")
	if first == "metric" || first == "metrics" {
		return strings.HasPrefix(rest, "member") || strings.HasPrefix(rest, "gossip_") || strings.HasPrefix(rest, "roster_size")
	}
	return slices.Contains([]string{"init", "member", "members", "bootstrap"}, first)
}

// LastChange returns the application's last change up to a moment, or nil. A change is an event
// that the application logged, or a reading that differs from the previous one. Fields that change
// all the time, such as clocks, do not count. If members is set, LastChange looks at membership
// changes instead.
func (r *Run) LastChange(moment time.Duration, members bool) (last *Part) {
	var certain time.Duration // the earliest time at which last can have happened
	// A reading shows only that a change happened between earliest and at. Prefer the change that
	// is certainly the latest.
	take := func(earliest, at time.Duration, text string) {
		if last == nil || earliest > certain {
			last, certain = &Part{At: &at, Text: text}, earliest
		}
	}
	for _, e := range slices.Backward(r.Until(moment).Events) {
		if about, _ := MemberOf(e.Event); members && about != nil || !members && e.ofApplication() {
			take(e.At, e.At, e.GetNode()+" logged "+phrase.Shorten(event.Line(e.Event)))
			break
		}
	}
	for _, subject := range r.Subjects() {
		if NamesMembers(subject) != members {
			continue
		}
		states := r.States(subject, moment)
		for _, t := range slices.Backward(states.Transitions) {
			if len(states.Notable(t)) > 0 {
				take(t.At-t.Unread, t.At, t.Peer+" changed its answer to "+phrase.Shorten(subject)+t.uncertaintyRemark())
			}
		}
	}
	return last
}

// ofApplication reports whether an application has logged the event. Traced messages do not count, because
// most protocols never stop sending.
func (e Event) ofApplication() bool {
	return e.GetCustom() != nil || e.GetData() != nil || e.GetMessage() != nil && event.TracedVia(e.Event) == ""
}

// Subjects returns the subjects of all readings.
func (r *Run) Subjects() (out []string) {
	for _, one := range r.Readings {
		if !slices.Contains(out, one.Subject) {
			out = append(out, one.Subject)
		}
	}
	return out
}
