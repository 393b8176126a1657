package suite

import (
	"sync"
	"time"

	"peerlab.example/peerlab/internal/testcoord/words"
)

// lasting ends the changes of steps such as "lab disk alice full for 3s".
type lasting struct {
	mu   sync.Mutex
	ends map[string]*time.Timer // guarded by mu; by what was changed
}

// setFor calls set with a state. After a time, unless it is 0, it calls set with the usual state. A
// later call for the same thing replaces this one.
func setFor[T any](l *lasting, thing string, length time.Duration, state, usual T, set func(T) error) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if err := set(state); err != nil {
		return err
	}
	if before := l.ends[thing]; before != nil {
		before.Stop()
	}
	var timer *time.Timer
	if length > 0 {
		timer = time.AfterFunc(length, func() {
			l.mu.Lock()
			defer l.mu.Unlock()
			if l.ends[thing] == timer { // it may have been replaced just now
				delete(l.ends, thing)
				_ = set(usual) // fails if the peer has ended
			}
		})
	}
	l.ends[thing] = timer
	return nil
}

// pending reports whether a change will still end by itself.
func (l *lasting) pending() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, timer := range l.ends {
		if timer != nil {
			return true
		}
	}
	return false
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
