package crew

// ChanMutex is a lock that may be held while time passes. Waiting for a sync.Mutex would stop virtual time.
type ChanMutex chan struct{}

// NewChanMutex returns a free lock.
func NewChanMutex() ChanMutex { return make(ChanMutex, 1) }

// Lock waits for the lock.
func (t ChanMutex) Lock() { t <- struct{}{} }

// Unlock frees the lock.
func (t ChanMutex) Unlock() { <-t }
