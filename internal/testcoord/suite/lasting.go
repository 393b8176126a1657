package suite

import (
	"sync"
	"time"

	"peerlab.example/peerlab/internal/testcoord/words"
)

// lasting ends the changes of steps such as "lab disk alice full for 3s".
type lasting struct {
	mu   sync.Mutex
	ends map[string]*ending // guarded by mu; by what was changed
}

// ending is the end of one change.
type ending struct {
	timer *time.Timer
	undo  func()
}

// setFor calls set with a state. After a time, unless it is 0, it calls set with the usual state. A
// later call for the same thing replaces this one.
func setFor[T any](l *lasting, thing string, length time.Duration, state, usual T, set func(T) error) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if err := set(state); err != nil {
		return err
	}
	l.forget(thing)
	if length == 0 {
		return nil
	}
	e := &ending{undo: func() { _ = set(usual) }} // fails if the peer has ended
	l.ends[thing] = e
	e.timer = time.AfterFunc(length, func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		if l.ends[thing] == e { // it may have been replaced just now
			l.forget(thing)
			e.undo()
		}
	})
	return nil
}

// forget leaves a thing as it is. The caller holds the lock.
func (l *lasting) forget(thing string) {
	if e := l.ends[thing]; e != nil {
		e.timer.Stop()
		delete(l.ends, thing)
	}
}

// end undoes a change before its time is over.
func (l *lasting) end(thing string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if e := l.ends[thing]; e != nil {
		l.forget(thing)
		e.undo()
	}
}

// has reports whether a thing is changed for a time.
func (l *lasting) has(thing string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.ends[thing] != nil
}

// pending reports whether any thing is changed for a time.
func (l *lasting) pending() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.ends) > 0
}

// close leaves all things as they are.
func (l *lasting) close() {
	l.mu.Lock()
	defer l.mu.Unlock()
	clear(l.ends) // their timers then do nothing
}

// cutFor removes "for D" from the end of a line, and returns D, or 0 if the line has none.
func cutFor(l words.Line) (words.Line, words.Value[time.Duration], error) {
	last := len(l.Words) - 1
	if last < 2 || !l.Is(last-1, "for") {
		return l, words.Value[time.Duration]{}, nil
	}
	length, err := l.Duration(last)
	return l.Part(0, last-1), length, err
}
