package expect

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/testcoord/record"
)

// Tally judges a rule about events. It sees every event, so its verdicts are exact.
type Tally struct {
	Rule
	// Events is the number of events that the rule rests on.
	Events int

	probe  Probe // of any peer; they differ only in their tests
	peers  []string
	read   map[string]int // the number of events that Take has seen, by peer
	groups []*group
	byKey  map[string]*group
	lacks  string // describes an event that matched, but lacked a field
}

// group has the events with one value of Probe.Per.
type group struct {
	key   string
	first time.Duration
	of    map[string]*logged
}

// logged is what one peer has logged in a group.
type logged struct {
	n int
	// reached is the event with which the predicate first became true.
	reached record.Event
	// values has the first two different values. If a peer has more, another peer contradicts one of these.
	values []valued
	last   valued
}

type valued struct {
	record.Event
	value string
}

// NewTally returns a tally without peers.
func NewTally(r Rule) *Tally {
	return &Tally{Rule: r, read: map[string]int{}, byKey: map[string]*group{}}
}

// Has reports whether Take has added a peer.
func (t *Tally) Has(peer string) bool { _, ok := t.read[peer]; return ok }

// Take adds a peer and those of its events that are new.
func (t *Tally) Take(peer string, probe Probe, events []record.Event) {
	if t.probe = probe; !t.Has(peer) {
		t.peers = append(t.peers, peer)
	}
	for _, e := range events[t.read[peer]:] {
		if probe.Event.Matches(e.Event) {
			t.add(peer, e)
		}
	}
	t.read[peer] = len(events)
}

func (t *Tally) add(peer string, e record.Event) {
	fields := fieldsOf(e.Event)
	for _, name := range append([]string{t.probe.Per}, t.probe.Fields...) {
		if _, ok := fields[name]; !ok && name != "" {
			t.lacks = fmt.Sprintf("the event %s has no field %q, only %s",
				t.probe.Event.Kind, name, command.Clean(strings.Join(slices.Sorted(maps.Keys(fields)), ", ")))
			return
		}
	}
	t.Events++
	key := fields[t.probe.Per]
	g := t.byKey[key]
	if g == nil {
		g = &group{key: key, first: e.At, of: map[string]*logged{}}
		t.byKey[key], t.groups = g, append(t.groups, g)
	}
	l := cmp.Or(g.of[peer], &logged{})
	g.of[peer], g.first = l, min(g.first, e.At)
	if l.n++; l.reached.Event == nil && t.probe.Event.Count.Holds(l.n) {
		l.reached = e
	}
	values := command.Each(t.probe.Fields, func(name string) string { return fields[name] })
	l.last = valued{e, strings.Join(values, "\x00")}
	if len(l.values) == 0 || len(l.values) == 1 && l.values[0].value != l.last.value {
		l.values = append(l.values, l.last)
	}
}

// Reached returns the events with which the predicate became true, for each peer and value of Probe.Per.
func (t *Tally) Reached() (out []record.Event) {
	for _, g := range t.groups {
		for _, peer := range t.peers {
			if l := g.of[peer]; l != nil && l.reached.Event != nil && !t.Agree {
				out = append(out, l.reached)
			}
		}
	}
	return out
}

// Breach is a violation of a rule, and the time at which it began.
type Breach struct {
	record.Violation
	At time.Duration
}

func byTime(a, b record.Event) int { return cmp.Compare(a.At, b.At) }

// Breaches returns the violations that further events cannot repair, the earliest first.
func (t *Tally) Breaches() (out []Breach) {
	for _, g := range t.groups {
		if t.Agree {
			out = append(out, t.conflict(g)...)
		} else if at := t.trueAt(g); len(at) > t.Most && t.probe.Event.Count.Lasts() {
			out = append(out, t.excess(g, at))
		}
	}
	slices.SortStableFunc(out, func(a, b Breach) int { return cmp.Compare(a.At, b.At) })
	return out
}

// trueAt returns the peers at which the predicate is true for the events of a group.
func (t *Tally) trueAt(g *group) []string {
	return slices.DeleteFunc(slices.Clone(t.peers), func(peer string) bool {
		return !t.probe.Event.Count.Holds(cmp.Or(g.of[peer], &logged{}).n)
	})
}

func (t *Tally) excess(g *group, peers []string) Breach {
	proof := command.Each(peers, func(peer string) record.Event { return g.of[peer].reached })
	slices.SortStableFunc(proof, byTime)
	names := command.Each(proof, func(e record.Event) string {
		return fmt.Sprintf("%s (at %s)", e.GetNode(), exactly(e.At))
	})
	text := fmt.Sprintf("%s logged %s", shortList(names), t.name(g))
	return Breach{record.Violation{Message: text, Proof: proof[:min(len(proof), peersShown)]}, proof[t.Most].At}
}

// conflict returns the first two events of a group in which two peers have different values, if any.
func (t *Tally) conflict(g *group) []Breach {
	var all []valued
	for _, peer := range t.peers {
		all = append(all, cmp.Or(g.of[peer], &logged{}).values...)
	}
	slices.SortStableFunc(all, func(a, b valued) int { return byTime(a.Event, b.Event) })
	for i, b := range all {
		for _, a := range all[:i] {
			if a.value != b.value && a.GetNode() != b.GetNode() {
				text := fmt.Sprintf("%s: %s, but %s", t.name(g), t.describe(a), t.describe(b))
				return []Breach{{record.Violation{Message: text, Proof: []record.Event{a.Event, b.Event}}, b.At}}
			}
		}
	}
	return nil
}

// name describes the events of a group, such as "elected with term=1".
func (t *Tally) name(g *group) string {
	if t.probe.Per == "" {
		return t.probe.Event.Kind
	}
	return t.probe.Event.Kind + " with " + field(t.probe.Per, g.key)
}

func field(name, value string) string {
	return name + "=" + command.Clean(command.Quote(record.Shorten(value)))
}

func (t *Tally) describe(v valued) string {
	fields := fieldsOf(v.Event.Event)
	values := command.Each(t.probe.Fields, func(name string) string { return field(name, fields[name]) })
	return fmt.Sprintf("%s logged %s (at %s)", v.GetNode(), strings.Join(values, " "), exactly(v.At))
}

// Unmet returns why the rule is not fulfilled yet, or "". Peers agree if all have logged the same latest
// value. Unmet leaves out values of Probe.Per that first appeared after the given time.
func (t *Tally) Unmet(until time.Duration) string {
	groups := t.groups
	if len(groups) == 0 {
		if groups = []*group{{}}; t.Agree || t.probe.Per != "" {
			return t.Nothing()
		}
	}
	for _, g := range groups {
		why := ""
		if t.Agree {
			why = t.disagreement(g)
		} else if at := t.trueAt(g); len(at) < t.Least || len(at) > t.Most {
			why = fmt.Sprintf("%s logged %s", cmp.Or(shortList(at), "no peer"), t.name(g))
		}
		if why != "" && g.first <= until {
			return why
		}
	}
	return ""
}

func (t *Tally) disagreement(g *group) string {
	for _, peer := range t.peers {
		switch first, l := g.of[t.peers[0]], g.of[peer]; {
		case l == nil:
			return fmt.Sprintf("%s has not logged %s", peer, t.name(g))
		case l.last.value != first.last.value:
			return fmt.Sprintf("%s: %s, but %s", t.name(g), t.describe(first.last), t.describe(l.last))
		}
	}
	return ""
}

// Nothing returns why the events do not put the rule to the test, or "" if they do.
func (t *Tally) Nothing() string {
	switch shared := func(g *group) bool { return len(g.of) > 1 }; {
	case t.Events == 0 && t.lacks != "":
		return t.lacks
	case t.Events == 0 && (t.Agree || t.Most > 0):
		return "no peer has logged such an event"
	case t.Agree && !slices.ContainsFunc(t.groups, shared):
		return "no two peers have logged events to compare"
	}
	return ""
}

// Result returns the common value, or the peers at which the predicate is true. It is for a rule that
// is fulfilled and has no Probe.Per.
func (t *Tally) Result() []string {
	g := cmp.Or(t.byKey[""], &group{})
	if l := g.of[t.peers[0]]; t.Agree && l != nil {
		return strings.Split(l.last.value, "\x00")
	}
	return t.trueAt(g)
}

// Lasts reports whether a count is false without events, and stays true once it is true.
func (c Count) Lasts() bool { return (c.Op == ">=" || c.Op == ">") && !c.Holds(0) }
