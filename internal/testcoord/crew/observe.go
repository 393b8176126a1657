package crew

import (
	"context"
	"errors"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
	testcoordv1 "peerlab.example/peerlab/proto/peerlab/testcoord/v1"
)

// This file lets expectations, rules and measurements look at the peers without changing the record
// of the run.

// Query runs a command that leaves no operation, event or output in the record. ok is false if the
// peer is down, frozen or exits, or if ctx ends before the answer. For long polling, pass the
// Result of an earlier reply as unless: the peer may then delay its answer until the result
// differs.
func (c *Crew) Query(ctx context.Context, name, question, unless string) (reply record.Reply, ok bool) {
	const outsideSuite = true
	k := c.send(ctx, name, &testcoordv1.Run{Line: question, Quiet: true, Unless: unless}, outsideSuite)
	select {
	case <-k.ended:
	case <-ctx.Done():
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	hasResult := k.done != nil
	if !hasResult || k.err != nil && !errors.Is(k.err, ErrNotRun) {
		return reply, false
	}
	return record.Reply{
		Err: k.done.GetError(), Result: k.done.GetResultJson(), Output: k.output.String(), Life: k.instance.n + 1,
		Invalid: k.done.GetUsage() || k.err != nil,
		// Long polling needs an attached peer that answers the question itself.
		Watchable: k.instance.session != nil && !k.traffic && !c.runsAtCoordinator(k.peer, question),
		Cut:       k.cut, Unshown: k.lostInJSON(), WrongCode: k.done.GetWrongCode(),
	}, true
}

// Inspect calls look for each of some peers, with the lock of the crew.
func (c *Crew) Inspect(names []string, look func(*record.Peer)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, name := range names {
		look(&c.peers[name].Peer)
	}
}

// Observe calls begin with some peers, and notifies the returned observer of all changes until stop
// is called. begin and the observer run with the lock of the crew. locked runs any other function
// with that lock.
func (c *Crew) Observe(names []string, begin func([]*record.Peer) record.Observer) (locked func(do func()), stop func()) {
	locked = func(do func()) {
		c.mu.Lock()
		defer c.mu.Unlock()
		do()
	}
	var o record.Observer
	locked(func() {
		o = begin(phrase.Each(names, func(name string) *record.Peer { return &c.peers[name].Peer }))
		c.observers[o] = true
	})
	return locked, func() { locked(func() { delete(c.observers, o) }) }
}

// EndOf returns when a process of a peer ended, or the current time if it still runs. life is the
// number of the process among those of the peer, counted from 1.
func (c *Crew) EndOf(name string, life int) time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	if lives := c.peers[name].lives; life > 0 && lives[life-1].Ended() {
		return lives[life-1].To
	}
	return c.Now()
}

// Uptime is how long the processes of a peer have run, frozen or not.
type Uptime struct {
	// Starts is the number of processes. Earlier is like Total, but without the latest process.
	Starts         int
	Earlier, Total time.Duration
}

// Uptime returns the uptime of a peer so far.
func (c *Crew) Uptime(name string) Uptime {
	c.mu.Lock()
	defer c.mu.Unlock()
	p := c.peers[name]
	up := Uptime{Starts: p.Starts, Earlier: p.pastUptime, Total: p.pastUptime}
	if i := p.instance; i != nil && isClosed(i.ended) {
		up.Earlier -= i.To - i.From // pastUptime includes the latest process once it has ended
	} else if i != nil {
		up.Total += c.Now() - i.From
	}
	return up
}
