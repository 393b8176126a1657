package record

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// A rule of a suite samples some state at each peer, such as the answer to a command. The "subject"
// names that state, and each sample is a Reading. This file turns the readings into a list of
// changes, for the explanation of a failure.

// States has the readings of one subject up to a moment.
type States struct {
	// Latest has the reading of each peer at that moment.
	Latest map[string]Reading
	// Transitions are in the order of time.
	Transitions []Transition
	// Restless are the fields that change all the time, such as clocks and counters. They are sorted.
	Restless []string
}

// Transition is a reading, and how it differs from the one before it at that peer.
type Transition struct {
	Reading
	// Fresh is set if the peer's previous reading had no value, as after a restart, or if there is
	// none. Differences then refer to its last value, if any.
	Fresh       bool
	Differences []Difference
}

// States returns the readings of a subject up to a moment. Their values are prepared for people:
// JSON inside a string is unquoted, and the IDs of members are replaced with names.
func (r *Run) States(subject string, moment time.Duration) States {
	s := States{Latest: map[string]Reading{}}
	values := map[string]string{} // the last value of each peer
	named := r.idReplacer(moment)
	for _, one := range r.Readings {
		if one.Subject != subject || one.At > moment {
			continue
		}
		one.Value = named(Readable(one.Value))
		t := Transition{Reading: one, Fresh: s.Latest[one.Peer].Value == ""}
		if old := values[one.Peer]; old != "" && one.Value != "" {
			t.Differences = Differences(old, one.Value)
		}
		s.Latest[one.Peer] = one
		values[one.Peer] = cmp.Or(one.Value, values[one.Peer])
		s.Transitions = append(s.Transitions, t)
	}
	slices.SortStableFunc(s.Transitions, func(a, b Transition) int { return cmp.Compare(a.At, b.At) })
	s.Restless = findRestlessFields(s.Transitions)
	return s
}

// Notable returns the differences of a transition, without those of restless fields. Reports show
// only the first few, so the order matters: changed values come first, then fields that appear or
// disappear, and last growing values, which may be clocks.
func (s States) Notable(t Transition) []Difference {
	out := slices.DeleteFunc(slices.Clone(t.Differences), func(d Difference) bool {
		_, found := slices.BinarySearch(s.Restless, d.Field)
		return found
	})
	const changed, addedOrRemoved, growing = 0, 1, 2
	rank := func(d Difference) int {
		switch {
		case d.From == "" || d.To == "":
			return addedOrRemoved
		case d.grows():
			return growing
		}
		return changed
	}
	slices.SortStableFunc(out, func(a, b Difference) int { return cmp.Compare(rank(a), rank(b)) })
	return out
}

// changeRate is a threshold above which a field is restless. The field must change at least
// minChanges times at one peer. For three quarters of the time, its changes must be at most
// maxPause apart.
type changeRate struct {
	minChanges int
	maxPause   time.Duration
}

// findRestlessFields returns the fields that change all the time, and would bury the interesting
// changes. A field that only grows is probably a clock or a counter, so a low rate is enough. Other
// fields need a much higher rate, because real state also changes often during faults.
func findRestlessFields(all []Transition) (fields []string) {
	// course has the changes of one field. falls is set if one of them was not a growth.
	type course struct {
		times map[string][]time.Duration // of its changes, by peer
		falls bool
	}
	// answering is for how long each peer was seen to have a value.
	courses, answering := map[string]*course{}, map[string]time.Duration{}
	previous := map[string]Reading{}
	for _, t := range all {
		if p := previous[t.Peer]; p.Value != "" {
			answering[t.Peer] += t.At - t.Unread - p.At
		}
		previous[t.Peer] = t.Reading
		if t.Fresh {
			continue // a restart resets counters
		}
		for _, d := range t.Differences {
			c := cmp.Or(courses[d.Field], &course{times: map[string][]time.Duration{}})
			c.times[t.Peer] = append(c.times[t.Peer], t.At)
			c.falls = c.falls || !d.grows()
			courses[d.Field] = c
		}
	}
	for peer, p := range previous {
		if p.Value != "" {
			answering[peer] += all[len(all)-1].At - p.At
		}
	}
	counterRate := changeRate{minChanges: 6, maxPause: 5 * time.Second}
	generalRate := changeRate{minChanges: 20, maxPause: time.Second}
	for field, c := range courses {
		isCounter := !c.falls && counterRate.reachedBy(c.times, answering)
		if isCounter || generalRate.reachedBy(c.times, answering) {
			fields = append(fields, field)
		}
	}
	slices.Sort(fields)
	return fields
}

// reachedBy reports whether a field changes at this rate. changes has the times of its changes at
// each peer, and answering is how long each peer had a value.
func (p changeRate) reachedBy(changes map[string][]time.Duration, answering map[string]time.Duration) bool {
	var busy, total time.Duration
	most := 0
	for peer, times := range changes {
		most, total = max(most, len(times)), total+answering[peer]
		for i := 1; i < len(times); i++ {
			if pause := times[i] - times[i-1]; pause <= p.maxPause {
				busy += pause
			}
		}
	}
	return most >= p.minChanges && busy >= total/4*3
}

// grows reports whether a field is a number that has grown, or a text that looks like a time or a duration.
func (d Difference) grows() bool {
	text := strings.Trim(d.To, `"`)
	from, errFrom := strconv.ParseFloat(strings.Trim(d.From, `"`), 64)
	to, errTo := strconv.ParseFloat(text, 64)
	if errFrom == nil && errTo == nil {
		return to >= from // large numbers may be rounded to the same
	}
	_, errTime := time.Parse(time.RFC3339Nano, text)
	_, errDuration := time.ParseDuration(text)
	return errTime == nil || errDuration == nil
}
