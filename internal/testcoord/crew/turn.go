package crew

// Turn is a lock that may be held while time passes. Waiting for a sync.Mutex would stop virtual time.
type Turn chan struct{}

// NewTurn returns a free lock.
func NewTurn() Turn { return make(Turn, 1) }

// Lock waits for the lock.
func (t Turn) Lock() { t <- struct{}{} }

// Unlock frees the lock.
func (t Turn) Unlock() { <-t }
