package network

import (
	"os"
	"sync"
	"time"
)

// monitor lets the readers and writers of a socket wait. They wait on a sync.Cond, so that virtual
// time can pass meanwhile.
type monitor struct {
	mu      *sync.Mutex
	changed sync.Cond
}

// init sets the lock.
func (m *monitor) init(mu *sync.Mutex) { m.mu, m.changed.L = mu, mu }

// waiterState is the state of one side of a socket: that of its readers, or that of its writers.
type waiterState struct {
	err      error     // the error that all further calls get; nil while this side is open
	deadline time.Time // the deadline of calls; zero means never
}

// await waits until ready reports true, the side ends, or its deadline passes. The lock is held.
func (m *monitor) await(s *waiterState, ready func() bool) error {
	for {
		switch {
		case s.err != nil:
			return s.err
		case !s.deadline.IsZero() && !time.Now().Before(s.deadline):
			return os.ErrDeadlineExceeded
		case ready():
			return nil
		}
		m.wait(s.deadline)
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

// setDeadline sets the deadline of a side.
func (m *monitor) setDeadline(s *waiterState, by time.Time) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	s.deadline = by
	m.signal()
	return nil
}
