package expect

import (
	"fmt"
	"slices"

	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
)

// Limits of an explanation.
const (
	peersShown  = 10 // peers to show
	eventsShown = 5  // events per peer
	eventsInAll = 15 // events of all peers
)

// Explain describes the expectation, the state of each peer, and the latest relevant events.
func (w *Watch) Explain() []string {
	when := string(w.When)
	if w.mustHoldThroughout() {
		when += " for"
	}
	out := []string{fmt.Sprintf("wanted  %s %s  %s", when, w.Limit, w.Text)}
	width, shown := 0, 0
	for _, p := range w.peers {
		width = max(width, len(p.Name))
	}
	var events, unshown []string
	for _, p := range w.peers {
		if good := p.want.verdict(p) == yes; good != (w.When == Never) && len(w.peers) > peersShown {
			continue // of many peers, show only those that failed
		}
		shown++
		if shown > peersShown {
			unshown = append(unshown, p.Name)
			continue
		}
		text := p.seen()
		if p.Status.Gone {
			text += "; it " + p.Status.Why
		}
		if p.Missed > 0 {
			text += fmt.Sprintf("; %d of its events were lost in transit", p.Missed)
		}
		out = append(out, fmt.Sprintf("seen    %-*s  %s", width, p.Name, phrase.Clean(text)))
		events = append(events, p.lastEvents(max(1, min(eventsShown, eventsInAll/len(w.peers))))...)
	}
	if len(unshown) > 0 {
		out = append(out, "        … and more: "+phrase.Ranges(unshown))
	}
	return append(out, events...)
}

// seen describes what the peer has. A command that has failed has an error, and not an empty answer.
func (p *watchedPeer) seen() string {
	if p.Err == "" || BasisOf(p.want) != Answer {
		return p.want.seen(p)
	}
	text := ErrorLabel + phrase.Shorten(p.Err)
	if p.Output != "" || p.Result != "" {
		text += "; " + p.want.seen(p)
	}
	return text
}

// lastEvents describes the latest events that matter. Repeats of a command take one line.
func (p *watchedPeer) lastEvents(n int) []string {
	matter := slices.DeleteFunc(slices.Clone(p.Events), func(e record.Event) bool { return !p.want.matters(e.Event) })
	folded := record.FoldPolling(matter)
	return phrase.Each(folded[max(0, len(folded)-n):], func(e record.FoldedEvent) string {
		text := phrase.Clean(phrase.Shorten(event.Line(e.Event.Event)))
		return fmt.Sprintf("event   %s  +%s  %s%s", p.Name, phrase.Duration(e.At), text, e.Repeats())
	})
}

// Causes returns the peers that do not meet the expectation, in the form that the package-level
// function Explain needs in order to find out why.
func (w *Watch) Causes() []Unmet {
	never := w.When == Never
	var out []Unmet
	for _, p := range w.peers {
		if good := p.want.verdict(p) == yes; good == never && !p.ignored {
			out = append(out, Unmet{Peer: p.Name, Want: p.want, Never: never})
		}
	}
	return out
}
