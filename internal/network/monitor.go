package network

import (
	"os"
	"sync"
	"time"
)

// monitor lets the readers and writers of a socket wait. They wait on channels, so that virtual time
// can pass meanwhile.
type monitor struct {
	mu      *sync.Mutex
	changed chan struct{} // guarded by mu; closed at the next change; nil if nobody waits
}

// side is the state of the readers or of the writers.
type side struct {
	err error     // for all further calls; nil while this side is open
	by  time.Time // the deadline of calls; zero means never
}

// await waits until ready reports true, the side ends, or its deadline passes. The lock is held.
func (m *monitor) await(s *side, ready func() bool) error {
	for {
		switch {
		case s.err != nil:
			return s.err
		case !s.by.IsZero() && !time.Now().Before(s.by):
			return os.ErrDeadlineExceeded
		case ready():
			return nil
		}
		m.wait(s.by)
	}
}

// wait releases the lock until the next change, or until a deadline that may be zero.
func (m *monitor) wait(deadline time.Time) {
	var over <-chan time.Time
	if !deadline.IsZero() {
		over = time.After(time.Until(deadline))
	}
	if m.changed == nil {
		m.changed = make(chan struct{})
	}
	changed := m.changed
	m.mu.Unlock()
	defer m.mu.Lock()
	select {
	case <-over:
	case <-changed:
	}
}

// signal wakes all readers and writers. The lock is held.
func (m *monitor) signal() {
	if m.changed != nil {
		close(m.changed)
		m.changed = nil
	}
}

// limit sets the deadline of a side.
func (m *monitor) limit(s *side, by time.Time) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	s.by = by
	m.signal()
	return nil
}
