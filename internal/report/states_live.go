package report

import (
	"cmp"
	"math"
	"slices"

	"peerlab.example/peerlab/internal/record"
)

// This file streams the state of peers to the web page of a run in progress. Checks poll a command
// or a metric, the subject, at all peers. One peer's result is a reading. Fields that change all
// the time, such as clocks and counters, are called restless. They are detected from a
// sample of the first readings, so that real changes stand out.

// liveSampleSize is the number of a subject's readings in which a live page looks for clocks and
// counters.
const liveSampleSize = 2000

// liveStates encodes the readings of a run in progress, until the page is full.
type liveStates struct {
	subjects []*liveSubject
	bytes    int // the size of all readings that were queued
	omitted  int
	changed  bool // whether a reading came since the last takeUpdate
}

// liveSubject is the state of one subject on a live page.
type liveSubject struct {
	name         string
	values       map[string]string // the last value of each peer
	silent       map[string]bool   // the peers whose latest reading has no value
	full         map[string]bool   // the peers for which a gap was sent, because the page is full
	sample       record.Run
	analyzedSize int           // the size of the sample when states was made
	states       record.States // only for its restless fields
	unsent       []pageReading
}

// stateUpdate has the new readings of a live page.
type stateUpdate struct {
	Subjects []pageSubject `json:"subjects"`
	Left     int           `json:"left"` // the total number of omitted readings
}

// follow queues a reading for the page. Readings in which only clocks and counters changed may use
// only half of the budget. When a real change does not fit, it queues a gap, so that the page does
// not show the old value as current.
func (l *liveStates) follow(r record.Reading) {
	s := l.subject(r.Subject)
	s.detectRestlessFields(r)
	l.changed = true
	r.Value = record.Readable(r.Value)
	old := s.values[r.Peer]
	hasBothValues := old != "" && r.Value != ""
	t := record.Transition{Reading: r}
	if hasBothValues {
		t.Differences = record.Differences(old, r.Value)
	}
	// Notable omits the differences in restless fields. An answer after a missing one is never
	// minor, even if the value is the same.
	notable := s.states.Notable(t)
	minor := hasBothValues && !s.silent[r.Peer] && len(notable) == 0
	room := stateBudget
	if minor {
		room /= 2
	}
	s.values[r.Peer] = cmp.Or(r.Value, old)
	s.silent[r.Peer] = r.Value == ""
	reading := readingOf(r, notable)
	if l.bytes < room {
		l.bytes += reading.size()
		s.unsent = append(s.unsent, reading)
		return
	}
	l.omitted++
	if !minor && !s.full[r.Peer] {
		s.full[r.Peer] = true
		s.unsent = append(s.unsent, pageReading{Peer: reading.Peer, At: reading.At, Gap: true})
	}
}

func (l *liveStates) subject(name string) *liveSubject {
	if i := slices.IndexFunc(l.subjects, func(s *liveSubject) bool { return s.name == name }); i >= 0 {
		return l.subjects[i]
	}
	s := &liveSubject{name: name, values: map[string]string{}, silent: map[string]bool{}, full: map[string]bool{}}
	l.subjects = append(l.subjects, s)
	return s
}

// detectRestlessFields adds a reading to the sample, and looks for clocks and counters again
// whenever the sample has grown by a quarter.
func (s *liveSubject) detectRestlessFields(r record.Reading) {
	if len(s.sample.Readings) == liveSampleSize {
		return
	}
	s.sample.Readings = append(s.sample.Readings, r)
	if n := len(s.sample.Readings); n > s.analyzedSize*5/4 {
		s.analyzedSize = n
		s.states.Restless = restlessFieldsOf(s.sample.States(s.name, math.MaxInt64))
	}
}

// takeUpdate returns the readings since the last call, or nil.
func (l *liveStates) takeUpdate() *stateUpdate {
	if !l.changed {
		return nil
	}
	l.changed = false
	update := &stateUpdate{Left: l.omitted}
	for _, s := range l.subjects {
		if len(s.unsent) > 0 {
			subject := subjectOf(s.name, s.states.Restless)
			subject.Readings, s.unsent = s.unsent, nil
			update.Subjects = append(update.Subjects, subject)
		}
	}
	return update
}
