package crew

// ChanMutex is a mutex that may be held while virtual time passes. A goroutine that waits for a
// sync.Mutex does not count as idle, so virtual time would stop. One that waits for a channel does.
type ChanMutex chan struct{}

// NewChanMutex returns a free lock.
func NewChanMutex() ChanMutex { return make(ChanMutex, 1) }

// Lock waits for the lock.
func (m ChanMutex) Lock() { m <- struct{}{} }

// Unlock frees the lock.
func (m ChanMutex) Unlock() { <-m }
