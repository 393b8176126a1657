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
	spoilt  int       // the requests that the defect has seen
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

// nth counts a request if a defect has begun, and returns its number. Otherwise it returns 0.
func (s *store) nth(defect string) int {
	if !s.has(defect) {
		return 0
	}
	s.spoilt++
	return s.spoilt
}

// ready fails most probes if the store is unready.
func (s *store) ready() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.nth("unready")%3 == 0
}

func (s *store) serve(r request) object {
	s.mu.Lock()
	if s.has("hang-all") || s.has("hang-b") && r.Via == "b" || r.Via == "a" && s.nth("hang-once") == 1 {
		s.mu.Unlock()
		select {}
	}
	defer s.mu.Unlock()
	if s.nth("panic") == 1 {
		panic("a bug")
	}
	if s.answers[r.ID] == nil {
		s.answers[r.ID] = s.execute(r)
	}
	return s.answers[r.ID]
}

func (s *store) execute(r request) object {
	refusesWrites := s.has("refuse") || s.defect == "never-write" || s.has("refuse-b") && r.Via == "b"
	if s.has("errors-b") && r.Via == "b" || refusesWrites && isWrite(r.Body) || s.nth("sporadic")%5 == 1 {
		return refusal(unavailable)
	}
	d, empty := newData(), r.Via == "a" && r.Body["type"] == "read" && s.nth("gap")%2 == 1
	for _, w := range s.log {
		if !empty && !s.hides(w, r) {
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
	case s.has("lose-late"): // after the first final read, but within the recovery
		return time.Since(s.onset) > 2500*time.Millisecond
	case s.has("forget"):
		return true
	case s.has("stale"):
		return time.Since(w.at) < 400*time.Millisecond
	case s.has("diverge"):
		return r.Via == "b" && w.at.After(s.onset)
	}
	return w.at.After(time.Now())
}
