package record

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/event"
)

// This file describes readings for people.

// These limits keep the description of a failure short.
const (
	peersShown   = 10
	changesShown = 20
	fieldsShown  = 4   // of one change
	valueShown   = 300 // characters
)

// Timeline says how the states that a failed rule has judged came about.
type Timeline struct {
	// Notes say what is left out.
	Notes []string
	// Changes are the latest changes, in the order of time.
	Changes []Part
	// Faults are the latest faults, and those between the changes. EarlierFaults counts the others.
	Faults        Faults
	EarlierFaults int
	// States has a line for each peer.
	States []string
}

// Timeline returns the timeline of a failure. Without readings, it has only faults.
func (r *Run) Timeline(failure Explanation) (out Timeline) {
	faults := r.FaultsBefore(failure.Moment)
	out.Faults = faults.Latest()
	if e := failure.Evidence; e != nil && e.Subject != "" {
		states := r.States(e.Subject, failure.Moment)
		out.States = states.Lines(r.Peers, e.Peers)
		out.Changes, out.Notes = states.changes(states.choose(r.Peers, e.Peers), faults)
	}
	if len(out.Changes) > 0 {
		between := slices.DeleteFunc(slices.Clone(faults), func(e Episode) bool { return e.To < *out.Changes[0].At })
		if len(between) > len(out.Faults) {
			out.Faults = between[max(0, len(between)-changesShown):]
		}
	}
	out.EarlierFaults = len(faults) - len(out.Faults)
	return out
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
	return append(lines, command.Each(entries, func(p Part) string { return p.Text })...)
}

// Unseen returns the states that the details of a step do not show already. A line with SeenLabel may show only
// a part of an object or a list.
func (t Timeline) Unseen(details []string) []string {
	const compared = 100 // bytes; long values are cut
	unseen := slices.DeleteFunc(slices.Clone(t.States), func(state string) bool {
		peer, value, _ := strings.Cut(state, " ")
		value = strings.TrimSpace(value)
		return slices.ContainsFunc(details, func(line string) bool {
			seen, ok := strings.CutPrefix(line, SeenLabel+peer+" ")
			return ok && (!isCompound(value) || strings.Contains(seen, value[:min(len(value), compared)]))
		})
	})
	if len(unseen) == 1 && len(t.States) > peersShown { // it only counts the other peers
		return nil
	}
	return unseen
}

// LeftOut says what the timeline lacks, or returns "".
func (t Timeline) LeftOut() string {
	notes := t.Notes
	if t.EarlierFaults > 0 {
		notes = append([]string{command.Counted(t.EarlierFaults, "earlier fault")}, notes...)
	}
	if len(notes) == 0 {
		return ""
	}
	return "not shown: " + strings.Join(notes, "; ")
}

// Lines returns the latest reading of each of all peers. If they are too many, it prefers those of first.
func (s States) Lines(all, first []string) []string {
	shown := s.choose(all, first)
	lines := command.Each(shown, func(peer string) string {
		return fmt.Sprintf("%-*s  %s", widest(shown), peer, s.Latest[peer].text())
	})
	if more := len(s.Latest) - len(shown); more > 0 {
		lines = append(lines, "… and "+command.Counted(more, "more peer"))
	}
	return lines
}

// choose returns as many peers with readings as there is room for, in the order of all. It prefers those of first.
func (s States) choose(all, first []string) []string {
	chosen := map[string]bool{}
	for _, peer := range slices.Concat(first, all) {
		if _, read := s.Latest[peer]; read && len(chosen) < peersShown {
			chosen[peer] = true
		}
	}
	return slices.DeleteFunc(slices.Clone(all), func(peer string) bool { return !chosen[peer] })
}

func widest(names []string) (n int) {
	for _, name := range names {
		n = max(n, len(name))
	}
	return n
}

// text returns the value, or why there is none.
func (r Reading) text() string {
	if r.Value == "" {
		return "no answer: " + Shorten(r.Lack)
	}
	if more := len([]rune(r.Value)) - valueShown; more > 0 {
		return fmt.Sprintf("%s (%s)", cut(r.Value, valueShown), command.Counted(more, "more character"))
	}
	return r.Value
}

// changes describes the latest transitions of some peers, and says what it leaves out. It shows restless fields
// only if nothing else has changed.
func (s States) changes(peers []string, faults Faults) (out []Part, notes []string) {
	most := changesShown
	if out = s.describe(peers, faults); len(out) == 0 {
		s.Restless, most = nil, fieldsShown
		out = s.describe(peers, faults)
	}
	if earlier := len(out) - most; earlier > 0 {
		out, notes = out[earlier:], append(notes, command.Counted(earlier, "earlier change"))
	}
	if more := len(s.Latest) - len(peers); more > 0 {
		notes = append(notes, command.Counted(more, "more peer"))
	}
	if len(s.Restless) > 0 {
		names := command.Each(s.Restless, func(field string) string { return cmp.Or(Shorten(field), "the value") })
		notes = append(notes, "the constant changes of "+JoinFirst(names, fieldsShown, ", "))
	}
	return out, notes
}

func (s States) describe(peers []string, faults Faults) (out []Part) {
	begun := map[string]bool{}
	for _, t := range s.Transitions {
		first := !begun[t.Peer]
		if begun[t.Peer] = true; first || !slices.Contains(peers, t.Peer) || t.Value == "" && faults.silence(t.Peer, t.At) {
			continue
		}
		text := JoinFirst(command.Each(s.Notable(t), Difference.String), fieldsShown, "; ")
		if t.Value == "" {
			text = t.text()
		} else if t.Fresh {
			text = "answers " + t.text()
		}
		if text != "" {
			out = append(out, Part{At: &t.At, Text: fmt.Sprintf("%-*s  %s", widest(peers), t.Peer, text)})
		}
	}
	return out
}

// silence reports whether a fault explains why a peer did not answer at a time.
func (all Faults) silence(peer string, at time.Duration) bool {
	return slices.ContainsFunc(all, func(e Episode) bool {
		frozen := e.Kind == event.Freeze && e.At[0].Peer == peer
		return (e.Down == peer || frozen) && e.During(at, at)
	})
}
