package crew

// CallCounter is a Machine that counts the system calls of its programs. Unlike CPU time, that
// count is the same in each run of a seed.
type CallCounter interface {
	// SystemCalls returns the count so far. It may wrap around.
	SystemCalls() int32
}

// measureStart begins to count the system calls of a start. Call done when the peer is ready.
func (c *Crew) measureStart(p *peer) (done func()) {
	counter, counts := p.machine.(CallCounter)
	if !counts {
		return func() {}
	}
	before := counter.SystemCalls()
	return func() {
		calls := int(counter.SystemCalls() - before)
		c.mu.Lock()
		defer c.mu.Unlock()
		if p.startCost == 0 || calls < p.startCost {
			p.startCost = calls
		}
	}
}

// StartCost returns the system calls of a peer's cheapest start, or 0 if they are unknown. They
// include those of its "ready" commands. The first start may also have created its files.
func (c *Crew) StartCost(name string) int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.peers[name].startCost
}
