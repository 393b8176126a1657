package network

import (
	"os"
	"sync"
	"time"
)

// monitor lets the readers and writers of a socket wait. They wait on a sync.Cond, so that virtual time
// can pass meanwhile.
type monitor struct {
	mu      *sync.Mutex
	changed sync.Cond
}

// init sets the lock.
func (m *monitor) init(mu *sync.Mutex) { m.mu, m.changed.L = mu, mu }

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
	if !deadline.IsZero() {
		over := time.AfterFunc(time.Until(deadline), func() {
			m.mu.Lock()
			defer m.mu.Unlock()
			m.signal()
		})
		defer over.Stop()
	}
	m.changed.Wait()
}

// signal wakes all readers and writers. The lock is held.
func (m *monitor) signal() { m.changed.Broadcast() }

// limit sets the deadline of a side.
func (m *monitor) limit(s *side, by time.Time) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	s.by = by
	m.signal()
	return nil
}
