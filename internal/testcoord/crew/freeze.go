package crew

import (
	"context"
	"errors"
	"fmt"
	"time"

	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/record"
)

// Freeze pauses the processes of peers.
func (c *Crew) Freeze(_ context.Context, names []string) error {
	c.faults.mu.Lock() // wait until a network fault that is being sent has reached all peers
	defer c.faults.mu.Unlock()
	return c.eachRunning(names, func(i *instance) error {
		c.mu.Lock()
		defer c.mu.Unlock()
		return c.setFrozen(i, true)
	})
}

// Thaw resumes the processes of frozen peers, and sends them the network faults that they have
// missed. Requests that wait for a peer are sent shortly before it resumes.
func (c *Crew) Thaw(ctx context.Context, names []string) error {
	if err := c.eachRunning(names, c.thaw); err != nil {
		return err
	}
	return c.faults.sendTo(ctx, c, names)
}

// thawLeadTime is how long before a thaw the senders that block on Thawing are woken. Their
// commands are then in the peer's sockets when it resumes.
const thawLeadTime = 20 * time.Millisecond

// Thawing returns nil unless the peer is frozen. The channel is closed shortly before the thaw, or
// when the peer exits. Commands that are sent at that point wait in the peer's sockets, as those of
// real clients would.
func (c *Crew) Thawing(name string) <-chan struct{} {
	c.mu.Lock()
	defer c.mu.Unlock()
	p := c.peers[name]
	if !p.Status.Frozen {
		return nil
	}
	if p.instance.thawing == nil {
		p.instance.thawing = make(chan struct{})
	}
	return p.instance.thawing
}

// announceThaw wakes the callers of Thawing, and reports whether there are any. The caller holds the lock.
func (i *instance) announceThaw() bool {
	if i.thawing == nil || isClosed(i.thawing) {
		return false
	}
	close(i.thawing)
	return true
}

// releaseQueuedRequests lets commands reach a frozen peer from now on: it wakes the senders that
// block on Thawing, and leaves a closed channel for later ones. ThawAfter calls it thawLeadTime
// early, so that thaw need not wait.
func (c *Crew) releaseQueuedRequests(i *instance) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if i.State == record.Frozen && i.thawing == nil {
		i.thawing = make(chan struct{})
	}
	i.announceThaw()
}

// thaw resumes one process. If requests are waiting for it, it first gives them thawLeadTime to
// arrive.
func (c *Crew) thaw(i *instance) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if i.announceThaw() {
		c.mu.Unlock()
		closedWithin(i.ended, thawLeadTime)
		c.mu.Lock()
		if i.State != record.Frozen { // another step has ended or thawed it
			return nil
		}
	}
	return c.setFrozen(i, false)
}

// setFrozen pauses the process of a peer, or resumes it. The caller holds the lock.
func (c *Crew) setFrozen(i *instance, frozen bool) error {
	if i.process == nil {
		return errors.New("the coordinator cannot freeze a peer it did not start")
	}
	signal, state, complaint := Freeze, record.Frozen, "already frozen"
	if !frozen {
		signal, state, complaint = Thaw, record.Up, "not frozen"
	}
	if i.State == state {
		return fmt.Errorf("%s is %s", i.peer.Name, complaint)
	}
	if err := i.process.Signal(signal); err != nil {
		return fmt.Errorf("%s: %w", i.peer.Name, err)
	}
	i.announceThaw()
	i.State, i.thawing = state, nil
	c.recordLife(i)
	c.addFault(i, event.MachineFault(event.Freeze, i.peer.Name, "", frozen))
	return nil
}
