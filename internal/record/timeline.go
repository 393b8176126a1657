package record

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/lib/phrase"
)

// This file builds the timeline of a failed rule: the latest state changes of the peers,
// interleaved with the faults. The states come from "readings": the samples that the rule has taken
// at each peer. Fields that change all the time, such as clocks, are called restless, and are
// hidden.

// These limits keep the description of a failure short.
const (
	peersShown           = 10
	changesShown         = 16
	leastChanges         = 6 // are kept even if there are many faults
	restlessChangesShown = 6 // replaces changesShown if only restless fields have changed
	faultsShown          = 10
	fieldsShown          = 4   // of one change
	valueShown           = 300 // characters
)

// Timeline shows how the peers reached the states that violated a rule.
type Timeline struct {
	// Changes are the latest changes, in the order of time.
	Changes []Part
	// Faults are the latest faults, and those between the changes.
	Faults Faults
	// States has a line for each peer.
	States []string

	// leftOut describes what there was no room for, such as "3 earlier faults".
	leftOut []string
}

// Timeline returns the timeline of a failure. Without readings, it has only faults.
func (r *Run) Timeline(failure Explanation) (out Timeline) {
	evidence := cmp.Or(failure.Evidence, &Evidence{})
	faults := r.FaultsBefore(failure.Moment)
	states := r.States(evidence.Subject, failure.Moment)
	if evidence.Asked != nil {
		asked := phrase.In(evidence.Asked)
		maps.DeleteFunc(states.Latest, func(peer string, _ Reading) bool { return !asked(peer) })
	}
	peers := states.peersToShow(r.Peers, evidence.Peers)
	changes := states.describeChanges(peers, faults)
	maxChanges := changesShown
	// If only restless fields have changed, show them: there are no other changes that they could
	// crowd out.
	if len(changes) == 0 {
		states.Restless, maxChanges = nil, restlessChangesShown
		changes = states.describeChanges(peers, faults)
	}
	faults = faults.mergeSimultaneousKills()
	out.States = states.Lines(r.Peers, evidence.Peers)
	// Show only changes since the first fault, and of those only the latest.
	sinceFaults := slices.IndexFunc(changes, func(c Part) bool { return len(faults) > 0 && *c.At >= faults[0].From })
	firstShown := max(0, sinceFaults, len(changes)-maxChanges)
	out.Changes, out.Faults = selectShown(changes[firstShown:], faults)

	count := func(n int, noun string) {
		if n > 0 {
			out.leftOut = append(out.leftOut, phrase.Counted(n, noun))
		}
	}
	count(len(faults)-len(out.Faults), "earlier fault")
	count(len(changes)-len(out.Changes), "earlier change")
	count(len(states.Latest)-len(peers), "more peer")
	if len(states.Restless) > 0 {
		names := phrase.Each(states.Restless, func(field string) string {
			return cmp.Or(escapeUnprintable(phrase.Shorten(field)), "the value")
		})
		out.leftOut = append(out.leftOut, "frequent changes to "+phrase.JoinFirst(names, fieldsShown, ", "))
	}
	return out
}

// selectShown tries to show changes together with the faults that may have caused them. Usually the
// latest few faults are enough. If more were active since the first change, it shows those. If they
// are too many, it keeps only the latest, and drops changes from before them, down to leastChanges.
// Corruptions are shown even if they are older, because they are permanent.
func selectShown(changes []Part, faults Faults) ([]Part, Faults) {
	latest := faults.Latest()
	between := slices.DeleteFunc(slices.Clone(faults), func(e Episode) bool { return len(changes) == 0 || e.To < *changes[0].At })
	if len(between) <= len(latest) {
		return changes, latest
	}
	if len(between) > faultsShown {
		between = between[len(between)-faultsShown:]
		for len(changes) > leastChanges && *changes[0].At < between[0].From {
			changes = changes[1:]
		}
	}
	return changes, faults.withCorruptions(between)
}

// mergeSimultaneousKills makes one episode of equal kills that began and ended at the same time.
func (all Faults) mergeSimultaneousKills() (out Faults) {
	for _, e := range all {
		if last := len(out) - 1; last >= 0 && areSimultaneousKills(out[last], e) {
			out[last].Text += "," + e.Down // "kill alice" becomes "kill alice,bob"
			continue
		}
		out = append(out, e)
	}
	return out
}

func areSimultaneousKills(earlier, later Episode) bool {
	equalKills := earlier.Kind == Kill && later.Kind == Kill && earlier.How == later.How && earlier.Over == later.Over
	sameStart := later.From-earlier.From < time.Millisecond
	sameEnd := (later.To - earlier.To).Abs() < time.Millisecond
	return equalKills && sameStart && sameEnd
}

// Lines returns the changes and the faults in the order of time, or nil without changes.
func (t Timeline) Lines() (lines []string) {
	if len(t.Changes) == 0 {
		return nil
	}
	width := len(Seconds(*t.Changes[len(t.Changes)-1].At))
	entry := func(label string, at time.Duration, text string) Part {
		return Part{At: &at, Text: fmt.Sprintf("%-8s%*s  %s", label, width, Seconds(at), text)}
	}
	var entries []Part
	for _, e := range t.Faults {
		entries = append(entries, entry("fault", e.From, e.Until(Seconds)))
	}
	for _, c := range t.Changes {
		entries = append(entries, entry("change", *c.At, c.Text))
	}
	slices.SortStableFunc(entries, func(a, b Part) int { return cmp.Compare(*a.At, *b.At) })
	if left := t.LeftOut(); left != "" {
		lines = append(lines, "note    "+left)
	}
	return append(lines, phrase.Each(entries, func(p Part) string { return p.Text })...)
}

// LeftOut says what the timeline lacks, or returns "".
func (t Timeline) LeftOut() string {
	if len(t.leftOut) == 0 {
		return ""
	}
	return "not shown: " + strings.Join(t.leftOut, "; ")
}

// Lines returns a line with the latest reading of each peer. all has the names of all peers, in
// order. If they are too many, the preferred ones are chosen first.
func (s States) Lines(all, preferred []string) []string {
	shown := s.peersToShow(all, preferred)
	lines := phrase.Each(shown, func(peer string) string {
		return fmt.Sprintf("%-*s  %s", maxNameWidth(shown), peer, s.Latest[peer].text())
	})
	if more := len(s.Latest) - len(shown); more > 0 {
		lines = append(lines, "… and "+phrase.Counted(more, "more peer"))
	}
	return lines
}

// peersToShow returns as many peers with readings as there is room for, in their order in all. It
// chooses the preferred ones first.
func (s States) peersToShow(all, preferred []string) []string {
	chosen := map[string]bool{}
	for _, peer := range slices.Concat(preferred, all) {
		if _, read := s.Latest[peer]; read && len(chosen) < peersShown {
			chosen[peer] = true
		}
	}
	return slices.DeleteFunc(slices.Clone(all), func(peer string) bool { return !chosen[peer] })
}

func maxNameWidth(names []string) (n int) {
	for _, name := range names {
		n = max(n, len(name))
	}
	return n
}

// text returns the value, or why there is none.
func (r Reading) text() string {
	if r.Value == "" {
		return "no answer: " + phrase.Shorten(r.Lack)
	}
	if more := len([]rune(r.Value)) - valueShown; more > 0 {
		return fmt.Sprintf("%s (%s)", escapeUnprintable(phrase.Cut(r.Value, valueShown)), phrase.Counted(more, "more character"))
	}
	return escapeUnprintable(r.Value)
}

// uncertaintyRemark returns a remark if the time of a change is not known, and otherwise "".
func (r Reading) uncertaintyRemark() string {
	if r.Unread == 0 {
		return ""
	}
	return fmt.Sprintf(" (or earlier: not sampled since %s)", Seconds(r.At-r.Unread))
}

// describeChanges returns a line for each change at these peers. It omits restless fields, a peer's
// first reading, and missing answers that a fault explains.
func (s States) describeChanges(peers []string, faults Faults) (out []Part) {
	// wasSilent has the peers that last gave no answer, without a fault to explain it.
	hasEarlierReading, wasSilent := map[string]bool{}, map[string]bool{}
	for _, t := range s.Transitions {
		if !slices.Contains(peers, t.Peer) || t.Value == "" && faults.explainSilence(t.Peer, t.At) {
			continue
		}
		text := phrase.JoinFirst(phrase.Each(s.Notable(t), Difference.String), fieldsShown, "; ")
		if t.Value == "" {
			text = t.text()
		} else if t.Fresh && (text != "" || wasSilent[t.Peer]) { // the first answer after any missing one
			text = "now answers " + t.text()
		}
		if text != "" && hasEarlierReading[t.Peer] {
			text += t.uncertaintyRemark()
			out = append(out, Part{At: &t.At, Text: fmt.Sprintf("%-*s  %s", maxNameWidth(peers), t.Peer, text)})
		}
		hasEarlierReading[t.Peer], wasSilent[t.Peer] = true, t.Value == ""
	}
	return out
}

// explainSilence reports whether a fault explains why a peer did not answer at a time.
func (all Faults) explainSilence(peer string, at time.Duration) bool {
	const ending = 250 * time.Millisecond // a peer stops answering before its process has ended
	return slices.ContainsFunc(all, func(e Episode) bool {
		frozen := e.Kind == event.Freeze && e.machinePeer() == peer
		return (e.Down == peer || frozen) && e.During(at, at+ending)
	})
}
