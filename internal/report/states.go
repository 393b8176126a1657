package report

import (
	"cmp"
	"encoding/json"
	"math"
	"slices"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
)

// This file prepares the panel of the HTML report that shows each peer's state over time. The data
// comes from rules: checks that poll a command or a metric at all peers. What is polled is the
// subject, and one peer's result is a reading. Fields that change all the time, such as clocks and
// counters, are called restless, and their changes are not listed. If not all readings
// fit, those near the focus win: the time at which the page opens.

// Readings have their own size budget in a page.
const (
	stateBudget        = 2_000_000 // bytes
	maxValueRunes      = 2000      // of one field
	maxFields          = 40        // an object with more fields is shown in one piece
	maxChangesPerField = 4         // changes within one field
	maxOldValueBytes   = 60        // of pageChange.Was
)

// pageSubject has the readings of one command or metric, for the scripts.
type pageSubject struct {
	Name string `json:"name"`
	// Members is set if the subject is about peerlab's own membership protocol.
	Members bool `json:"members,omitempty"`
	// Restless are the paths of clocks and counters.
	Restless []string      `json:"restless,omitempty"`
	Readings []pageReading `json:"readings,omitempty"`
	// Watches are the times during which rules have read it. A live page has none.
	Watches []faultSpan `json:"watches,omitempty"`
}

func subjectOf(name string, restless []string) pageSubject {
	restless = restless[:min(len(restless), maxFields*maxChangesPerField)]
	return pageSubject{Name: shortText(name), Members: record.NamesMembers(name), Restless: phrase.Each(restless, shortText)}
}

// restlessFieldsOf returns the paths of the fields to hide, which are normally states.Restless. It
// returns nil if such a field is the whole value, as in a metric, because there is nothing else to
// show.
func restlessFieldsOf(states record.States) []string {
	for _, r := range states.Latest {
		if f := fieldsOf(r.Value); len(f) == 1 && slices.Contains(states.Restless, f[0][0]) { // f[0][0] is the field's name
			return nil
		}
	}
	return states.Restless
}

// pageReading is a record.Transition for the scripts. JSON stays text, because scripts would round
// large numbers.
type pageReading struct {
	Peer string `json:"peer"`
	At   int64  `json:"t"` // microseconds
	// Fields has the names and values of an object. Any other value is one field without a name.
	Fields [][2]string `json:"fields,omitempty"`
	// Lack says why the reading has no value.
	Lack    string       `json:"lack,omitempty"`
	Changes []pageChange `json:"changes,omitempty"`
	// More counts the changes that are not listed.
	More int `json:"more,omitempty"`
	// Late is set if the change may have happened long before, while no rule was reading.
	Late bool `json:"late,omitempty"`
	// Gap is set in place of changes for which the page has no room.
	Gap bool `json:"gap,omitempty"`
}

// pageChange is a record.Difference for the scripts.
type pageChange struct {
	Path string `json:"path"`
	Text string `json:"text"` // such as "1 → 2"
	// Was is the old value, if it is short.
	Was string `json:"was,omitempty"`
}

func readingOf(r record.Reading, differences []record.Difference) pageReading {
	out := pageReading{
		Peer: shortText(r.Peer), At: r.At.Microseconds(),
		Fields: fieldsOf(r.Value), Lack: tableText(r.Lack), Late: r.Unread > 0,
	}
	listed := map[string]int{} // by field
	for _, d := range differences {
		field := "" // the top-level field that has changed, such as "log" for the path "log[3].term"
		if len(out.Fields) > 1 {
			dottedPath := strings.ReplaceAll(d.Field, "[", ".")
			field, _, _ = strings.Cut(dottedPath, ".")
		}
		listed[field]++
		if listed[field] > maxChangesPerField || len(listed) > 2*maxFields {
			out.More++
			continue
		}
		c := pageChange{Path: shortText(d.Field), Text: shortText(record.Difference{From: d.From, To: d.To}.String())}
		if len(d.From) <= maxOldValueBytes {
			c.Was = shortText(d.From)
		}
		out.Changes = append(out.Changes, c)
	}
	return out
}

// fieldsOf splits a JSON object into its fields, in their order.
func fieldsOf(value string) (fields [][2]string) {
	if value == "" {
		return nil
	}
	whole := [][2]string{{"", cutTo(value, maxValueRunes)}}
	dec := json.NewDecoder(strings.NewReader(value))
	if first, _ := dec.Token(); first != json.Delim('{') || !dec.More() {
		return whole
	}
	for dec.More() {
		token, _ := dec.Token()
		name, ok := token.(string)
		var field json.RawMessage
		if !ok || dec.Decode(&field) != nil || len(fields) == maxFields {
			return whole
		}
		fields = append(fields, [2]string{shortText(name), cutTo(string(field), maxValueRunes)})
	}
	return fields
}

// size returns the bytes that a reading takes in a page.
func (r pageReading) size() int {
	text, _ := json.Marshal(r) // strings and numbers can always be encoded
	return len(text)
}

// readingCandidate is a reading that may or may not fit in the page. kept is set if it does.
type readingCandidate struct {
	record.Transition
	subject int
	// minor is set if only restless fields have changed.
	minor bool
	// distance is the time from the focus to the interval in which this reading was current.
	distance time.Duration
	kept     *pageReading
}

// statesOf returns the readings that fit in a page, by subject, and the number of omitted ones.
func statesOf(r *record.Run, focus time.Duration) (subjects []pageSubject, omitted int) {
	var all []*readingCandidate
	for i, name := range r.Subjects() {
		states := r.States(name, math.MaxInt64)
		states.Restless = restlessFieldsOf(states)
		s := subjectOf(name, states.Restless)
		s.Watches = watchesOf(r, name)
		subjects = append(subjects, s)
		all = append(all, candidatesOf(states, i, focus)...)
	}
	selectReadings(all)
	type series struct {
		subject int
		peer    string
	}
	inGap := map[series]bool{}
	for _, c := range all {
		s, key := &subjects[c.subject], series{c.subject, c.Peer}
		if c.kept != nil {
			s.Readings = append(s.Readings, *c.kept)
			inGap[key] = false
			continue
		}
		omitted++
		// Mark where changes are omitted, because otherwise the old value would seem to hold.
		if !c.minor && !inGap[key] {
			s.Readings = append(s.Readings, pageReading{Peer: shortText(c.Peer), At: c.At.Microseconds(), Gap: true})
			inGap[key] = true
		}
	}
	return subjects, omitted
}

func watchesOf(r *record.Run, subject string) (spans []faultSpan) {
	for _, w := range r.Watches {
		if w.Subject == subject {
			spans = append(spans, spanOf("", w.From, w.To, true))
		}
	}
	return spans
}

// candidatesOf returns the transitions of one subject, with only their notable differences.
func candidatesOf(states record.States, subject int, focus time.Duration) []*readingCandidate {
	out := make([]*readingCandidate, len(states.Transitions))
	// Going backwards, track when each peer's next reading and next notable change come. A minor
	// reading is current until the former, and any other until the latter.
	next, nextMajor := map[string]time.Duration{}, map[string]time.Duration{}
	for i, t := range slices.Backward(states.Transitions) {
		t.Differences = states.Notable(t)
		minor := t.Value != "" && !t.Fresh && len(t.Differences) == 0 // Fresh: the previous reading had no value
		until := next[t.Peer]
		next[t.Peer] = t.At
		if !minor {
			until = nextMajor[t.Peer]
			nextMajor[t.Peer] = t.At
		}
		until = cmp.Or(until, focus) // a peer's last reading stays current
		// The reading is current from t.At to until. The distance is 0 if that includes the focus.
		distance := max(0, t.At-focus, focus-until)
		out[i] = &readingCandidate{Transition: t, subject: subject, minor: minor, distance: distance}
	}
	return out
}

// selectReadings keeps as many candidates as fit in stateBudget, starting with those nearest to the
// focus. Minor readings come after all others, unless they are current at the focus.
func selectReadings(all []*readingCandidate) {
	const keptFirst, keptLast = 0, 1
	class := func(c *readingCandidate) int {
		if c.minor && c.distance > 0 {
			return keptLast
		}
		return keptFirst
	}
	byImportance := func(a, b *readingCandidate) int {
		return cmp.Or(cmp.Compare(class(a), class(b)), cmp.Compare(a.distance, b.distance))
	}
	room := stateBudget
	for _, c := range slices.SortedStableFunc(slices.Values(all), byImportance) {
		reading := readingOf(c.Reading, c.Differences)
		room -= reading.size()
		if room < 0 {
			return
		}
		c.kept = &reading
	}
}
