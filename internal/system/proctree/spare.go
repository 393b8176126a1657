package proctree

import "sync"

// Spare holds idle keepers. A keeper is a helper process that starts a program, and tracks the tree
// of its descendants. Starting one is slow, so it is reused for later programs. The zero value is
// ready to use. A nil Spare ends each keeper that it gets. It is safe for concurrent use.
type Spare struct {
	mu   sync.Mutex
	idle []*link // guarded by mu
}

func (s *Spare) put(l *link) {
	if s == nil {
		l.close()
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.idle = append(s.idle, l)
}

// take returns nil if there is no keeper.
func (s *Spare) take() (l *link) {
	if s == nil {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if last := len(s.idle) - 1; last >= 0 {
		l, s.idle = s.idle[last], s.idle[:last]
	}
	return l
}

// Close ends the keepers. Call it after all trees are gone.
func (s *Spare) Close() {
	for l := s.take(); l != nil; l = s.take() {
		l.close()
	}
}
