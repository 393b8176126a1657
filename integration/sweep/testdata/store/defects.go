package main

import (
	"sync"
	"time"
)

// store keeps a log of writes. To answer a request, it replays those that its defect does not hide.
type store struct {
	mu      sync.Mutex
	log     []write
	answers map[string]object // by the ID of the request, so that retries are harmless
	defect  string
	onset   time.Time // when the defect begins
}

type write struct {
	body object
	at   time.Time
}

// arm lets a defect begin in the middle of the check that follows.
func (s *store) arm(defect string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.defect, s.onset = defect, time.Now().Add(500*time.Millisecond)
}

func (s *store) has(defect string) bool { return s.defect == defect && !time.Now().Before(s.onset) }

func (s *store) serve(r request) object {
	s.mu.Lock()
	if s.has("hang-all") || s.has("hang-b") && r.Via == "b" {
		s.mu.Unlock()
		select {}
	}
	defer s.mu.Unlock()
	if s.answers[r.ID] == nil {
		s.answers[r.ID] = s.execute(r)
	}
	return s.answers[r.ID]
}

func (s *store) execute(r request) object {
	refusesWrites := s.has("refuse") || s.defect == "never-write"
	if s.has("errors-b") && r.Via == "b" || refusesWrites && isWrite(r.Body) {
		return refusal(unavailable)
	}
	d := newData()
	for _, w := range s.log {
		if !s.hides(w, r) {
			d.apply(w.body)
		}
	}
	if s.has("miscount") {
		d.sum += 1000
	}
	answer := d.apply(r.Body)
	if isWrite(r.Body) {
		s.record(r.Body)
	}
	return answer
}

func (s *store) record(body object) {
	s.log = append(s.log, write{body, time.Now()})
	switch {
	case s.has("repeat"):
		s.log = append(s.log, write{body, time.Now()})
	case s.has("repeat-late"): // after the first final read, but within the recovery
		s.log = append(s.log, write{body, time.Now().Add(2 * time.Second)})
	}
}

// hides reports whether a request does not see a write.
func (s *store) hides(w write, r request) bool {
	switch {
	case s.has("lose"):
		return w.at.Before(s.onset)
	case s.has("forget"):
		return true
	case s.has("stale"):
		return time.Since(w.at) < 400*time.Millisecond
	case s.has("diverge"):
		return r.Via == "b" && w.at.After(s.onset)
	}
	return w.at.After(time.Now())
}
