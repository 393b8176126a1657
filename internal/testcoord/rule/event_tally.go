package rule

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/expect"
)

// eventTally evaluates a rule about events as they arrive. The rule either counts peers, as in "at
// most 1 of all event elected per term", or compares them, as in "all agree on event committed
// value per index". The tally groups events by the field after "per", and the rule must hold in
// each group. Its cost is linear in the number of events, because it rechecks only the groups that
// have changed.
type eventTally struct {
	*Rule
	probe        expect.Probe   // the first peer's; the parts used here are the same for all
	events       int            // the number of events that the rule is based on
	peers        []string       // the peers that addEvents has added
	read         map[string]int // the number of events that addEvents has seen, by peer
	groups       []*eventGroup
	byKey        map[string]*eventGroup
	maybeUnmet   []*eventGroup      // the groups that may not fulfil the rule yet
	unchecked    []*eventGroup      // the groups that have changed since the last call of violations
	found        []record.Violation // the violations so far
	shared       bool               // whether a group has events of two peers
	missingField string             // describes an event that matched, but lacked a field
}

// eventGroup has the events with one value of Probe.Per.
type eventGroup struct {
	key   string
	first time.Duration
	of    map[string]*peerEvents
	// maybeUnmet and unchecked say whether the group is in the eventTally's lists of these names.
	// violated is set once it has a violation.
	maybeUnmet, unchecked, violated bool
}

// peerEvents is what one peer has logged in a group.
type peerEvents struct {
	n int // the number of matching events
	// reached is the event with which the predicate first became true.
	reached record.Event
	// values holds the peer's first two distinct values. That is enough: any value of another peer
	// differs from at least one of them.
	values []eventValue
	last   eventValue
}

// fieldSeparator separates the fields in the value of an eventValue.
const fieldSeparator = "\x00"

// eventValue is an event with the joined values of the fields on which the peers must agree.
type eventValue struct {
	record.Event
	value string
}

// newTally returns a tally without peers.
func newTally(r *Rule) *eventTally {
	return &eventTally{Rule: r, probe: r.probe(), read: map[string]int{}, byKey: map[string]*eventGroup{}}
}

// has reports whether addEvents has added a peer.
func (t *eventTally) has(peer string) bool { _, ok := t.read[peer]; return ok }

// addEvents adds a peer and those of its events that are new.
func (t *eventTally) addEvents(peer string, events []record.Event) {
	if !t.has(peer) {
		t.peers = append(t.peers, peer)
		for _, g := range t.groups {
			t.changed(g)
		}
	}
	want := t.Probes[peer].Event
	for _, e := range events[t.read[peer]:] {
		fit, seen := want.Comparability(e.Event)
		t.comparability.Add(peer, fit, seen) // for warnings about fields that cannot be compared
		if want.Matches(e.Event) {
			t.add(peer, e)
		}
	}
	t.read[peer] = len(events)
}

// changed queues a group to be checked again.
func (t *eventTally) changed(g *eventGroup) {
	if !g.maybeUnmet {
		g.maybeUnmet, t.maybeUnmet = true, append(t.maybeUnmet, g)
	}
	if !g.unchecked && !g.violated {
		g.unchecked, t.unchecked = true, append(t.unchecked, g)
	}
}

func (t *eventTally) add(peer string, e record.Event) {
	fields := expect.FieldsOf(e.Event)
	for _, name := range append([]string{t.probe.Per}, t.probe.Fields...) {
		if _, ok := fields[name]; !ok && name != "" {
			t.missingField = fmt.Sprintf("the event %s has no field %q, only %s",
				t.probe.Event.Kind, name, phrase.Clean(strings.Join(slices.Sorted(maps.Keys(fields)), ", ")))
			t.comparability.Add(peer, expect.Unfit, t.missingField)
			return
		}
	}
	t.comparability.Add(peer, expect.Compared, "")
	t.events++
	key := fields[t.probe.Per]
	g := t.byKey[key]
	if g == nil {
		g = &eventGroup{key: key, first: e.At, of: map[string]*peerEvents{}}
		t.byKey[key], t.groups = g, append(t.groups, g)
	}
	logged := cmp.Or(g.of[peer], &peerEvents{})
	g.of[peer], g.first = logged, min(g.first, e.At)
	t.shared = t.shared || len(g.of) > 1
	t.changed(g)
	logged.n++
	if logged.reached.Event == nil && t.probe.Event.Count.Holds(logged.n) {
		logged.reached = e
	}
	values := phrase.Each(t.probe.Fields, func(name string) string { return fields[name] })
	logged.last = eventValue{e, strings.Join(values, fieldSeparator)}
	if len(logged.values) == 0 || len(logged.values) == 1 && logged.values[0].value != logged.last.value {
		logged.values = append(logged.values, logged.last)
	}
}

// reached returns the events with which the predicate became true, for each peer and value of
// Probe.Per. A rule about agreement has no such events.
func (t *eventTally) reached() (out []record.Event) {
	for _, g := range t.groups {
		for _, peer := range t.peers {
			if logged := g.of[peer]; logged != nil && logged.reached.Event != nil && !t.Agree {
				out = append(out, logged.reached)
			}
		}
	}
	return out
}

func byTime(a, b record.Event) int { return cmp.Compare(a.At, b.At) }

// violations returns the violations that further events cannot repair, the earliest first.
func (t *eventTally) violations() []record.Violation {
	before := len(t.found)
	for _, g := range t.unchecked {
		n := len(t.found)
		if t.Agree {
			t.found = append(t.found, t.conflict(g)...)
		} else if at := t.trueAt(g); len(at) > t.Most && t.probe.Event.Count.Lasts() {
			t.found = append(t.found, t.tooManyViolation(g, at))
		}
		g.unchecked, g.violated = false, len(t.found) > n
	}
	t.unchecked = nil
	if len(t.found) > before {
		slices.SortStableFunc(t.found, func(a, b record.Violation) int { return cmp.Compare(a.At, b.At) })
	}
	return t.found
}

// violationVerdict returns the verdict of a tally that has violations.
func (t *eventTally) violationVerdict() record.Verdict {
	v := record.Violated(t.violations())
	v.Basis = "checked " + phrase.Counted(t.events, "event")
	return v
}

// trueAt returns the peers at which the predicate is true for the events of a group.
func (t *eventTally) trueAt(g *eventGroup) []string {
	return slices.DeleteFunc(slices.Clone(t.peers), func(peer string) bool {
		return !t.probe.Event.Count.Holds(cmp.Or(g.of[peer], &peerEvents{}).n)
	})
}

func (t *eventTally) tooManyViolation(g *eventGroup, peers []string) record.Violation {
	proof := phrase.Each(peers, func(peer string) record.Event { return g.of[peer].reached })
	slices.SortStableFunc(proof, byTime)
	names := phrase.Each(proof, func(e record.Event) string {
		return fmt.Sprintf("%s (at %s)", e.GetNode(), record.Seconds(e.At))
	})
	text := fmt.Sprintf("%s logged %s", shortList(names), t.name(g))
	return record.Violation{Kind: tooManyPeers, Message: text, At: proof[t.Most].At, Proof: proof[:min(len(proof), peersShown)]}
}

// conflict returns the first two events of a group in which two peers have different values, if
// any.
func (t *eventTally) conflict(g *eventGroup) []record.Violation {
	var all []eventValue
	for _, peer := range t.peers {
		all = append(all, cmp.Or(g.of[peer], &peerEvents{}).values...)
	}
	slices.SortStableFunc(all, func(a, b eventValue) int { return byTime(a.Event, b.Event) })
	for i, b := range all {
		for _, a := range all[:i] {
			if a.value != b.value && a.GetNode() != b.GetNode() {
				text := t.describeConflict(g, a, b)
				return []record.Violation{{Kind: disagreement, Message: text, At: b.At, Proof: []record.Event{a.Event, b.Event}}}
			}
		}
	}
	return nil
}

// name describes the events of a group, such as "elected with term=1".
func (t *eventTally) name(g *eventGroup) string {
	if t.probe.Per == "" {
		return t.probe.Event.Kind
	}
	return t.probe.Event.Kind + " with " + field(t.probe.Per, g.key)
}

func field(name, value string) string {
	return name + "=" + phrase.Clean(command.Quote(phrase.Shorten(value)))
}

// describeConflict describes two events of a group that have different values.
func (t *eventTally) describeConflict(g *eventGroup, a, b eventValue) string {
	where := difference(a.GetNode(), a.value, b.GetNode(), b.value)
	return fmt.Sprintf("%s: %s, but %s%s", t.name(g), t.describe(a), t.describe(b), where)
}

func (t *eventTally) describe(v eventValue) string {
	fields := expect.FieldsOf(v.Event.Event)
	values := phrase.Each(t.probe.Fields, func(name string) string { return field(name, fields[name]) })
	return fmt.Sprintf("%s logged %s (at %s)", v.GetNode(), strings.Join(values, " "), record.Seconds(v.At))
}

// whyUnmet returns why the rule is not fulfilled yet, or "". It removes the groups that fulfil the
// rule from maybeUnmet, and ignores those that first appeared after until.
func (t *eventTally) whyUnmet(until time.Duration) string {
	switch {
	case len(t.groups) > 0: // checked below
	case t.Agree || t.probe.Per != "":
		return t.whyInconclusive()
	default:
		return t.whyGroupUnmet(&eventGroup{})
	}
	var later []*eventGroup
	defer func() { t.maybeUnmet = append(t.maybeUnmet, later...) }()
	for ; len(t.maybeUnmet) > 0; t.maybeUnmet = t.maybeUnmet[1:] {
		g := t.maybeUnmet[0]
		if g.first > until {
			later = append(later, g)
			continue
		}
		if why := t.whyGroupUnmet(g); why != "" {
			return why
		}
		g.maybeUnmet = false
	}
	return ""
}

// whyGroupUnmet returns why the events of a group do not fulfil the rule, or "".
func (t *eventTally) whyGroupUnmet(g *eventGroup) string {
	if t.Agree {
		return t.disagreement(g)
	}
	if at := t.trueAt(g); len(at) < t.Least || len(at) > t.Most {
		return fmt.Sprintf("%s logged %s", cmp.Or(shortList(at), "no peer"), t.name(g))
	}
	return ""
}

// disagreement returns how the latest values of the peers differ, or "". Unlike a conflict, later
// events can repair that.
func (t *eventTally) disagreement(g *eventGroup) string {
	for _, peer := range t.peers {
		switch first, logged := g.of[t.peers[0]], g.of[peer]; {
		case logged == nil:
			return fmt.Sprintf("%s has not logged %s", peer, t.name(g))
		case logged.last.value != first.last.value:
			return t.describeConflict(g, first.last, logged.last)
		}
	}
	return ""
}

// whyInconclusive returns why the events do not test the rule, or "" if they do. A step such as
// "expect at most 1 of all event lost", without "per", needs no event in order to pass.
func (t *eventTally) whyInconclusive() string {
	forbidsEvent, isPlainStep := t.Most <= 0, !t.isInvariant() && t.probe.Per == ""
	needsEvents := t.Agree || !forbidsEvent && !isPlainStep
	switch {
	case t.events == 0 && t.missingField != "":
		return t.missingField
	case t.events == 0 && needsEvents:
		return "no peer logged a matching event"
	case t.Agree && !t.shared:
		return "no two peers have logged events to compare"
	}
	return ""
}

// result returns the common value, or the peers at which the predicate is true. It is for a rule
// that is fulfilled and has no Probe.Per.
func (t *eventTally) result() []string {
	g := cmp.Or(t.byKey[""], &eventGroup{})
	if logged := g.of[t.peers[0]]; t.Agree && logged != nil {
		return strings.Split(logged.last.value, fieldSeparator)
	}
	return t.trueAt(g)
}
