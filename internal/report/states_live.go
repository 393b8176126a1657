package report

import (
	"cmp"
	"math"
	"slices"

	"peerlab.example/peerlab/internal/record"
)

// liveSample is the number of a subject's readings in which a live page looks for clocks and counters.
const liveSample = 2000

// liveStates encodes the readings of a run that goes on, until the page is full.
type liveStates struct {
	subjects []*liveSubject
	bytes    int
	left     int
	changed  bool
}

type liveSubject struct {
	name   string
	values map[string]string // the last value of each peer
	silent map[string]bool   // the peers whose latest reading has no value
	full   map[string]bool   // the peers for whose changes there was no room
	sample record.Run
	judged int           // the size of the sample when states was made
	states record.States // only for its restless fields
	untold []reading
}

// stateNews has the new readings of a live page.
type stateNews struct {
	Subjects []subject `json:"subjects"`
	Left     int       `json:"left"` // in all
}

func (l *liveStates) follow(r record.Reading) {
	s := l.subject(r.Subject)
	s.learn(r)
	r.Value, l.changed = record.Readable(r.Value), true
	old, t := s.values[r.Peer], record.Transition{Reading: r}
	if old != "" && r.Value != "" {
		t.Differences = record.Differences(old, r.Value)
	}
	notable, room := s.states.Notable(t), pageStates
	minor := old != "" && r.Value != "" && !s.silent[r.Peer] && len(notable) == 0
	if minor {
		room /= 2
	}
	s.values[r.Peer], s.silent[r.Peer] = cmp.Or(r.Value, old), r.Value == ""
	one := readingOf(r, notable)
	if l.bytes < room {
		l.bytes, s.untold = l.bytes+one.size(), append(s.untold, one)
		return
	}
	if l.left++; !minor && !s.full[r.Peer] {
		s.full[r.Peer], s.untold = true, append(s.untold, reading{Peer: one.Peer, At: one.At, Gap: true})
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

// learn looks for restless fields again whenever the sample has grown by a quarter.
func (s *liveSubject) learn(r record.Reading) {
	if len(s.sample.Readings) == liveSample {
		return
	}
	s.sample.Readings = append(s.sample.Readings, r)
	if n := len(s.sample.Readings); n > s.judged*5/4 {
		s.judged, s.states.Restless = n, restlessOf(s.sample.States(s.name, math.MaxInt64))
	}
}

// news returns the readings since the last call, or nil.
func (l *liveStates) news() *stateNews {
	if !l.changed {
		return nil
	}
	l.changed = false
	news := &stateNews{Left: l.left}
	for _, s := range l.subjects {
		if len(s.untold) > 0 {
			one := subjectOf(s.name, s.states.Restless)
			one.Readings, s.untold = s.untold, nil
			news.Subjects = append(news.Subjects, one)
		}
	}
	return news
}
