package crew

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"peerlab.example/peerlab/internal/record"
)

// This file adds peers in the middle of a run, for the step "lab add". Such a peer is known from
// the start (Options.Later) or is created by Prepare, and it stays down until Add starts it.

// Names returns the names of all peers, also of those that Add has not started yet. The caller must
// not change them.
func (c *Crew) Names() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.names
}

// Number returns the position of a peer in Names, counted from 1.
func (c *Crew) Number(name string) int { return c.peer(name).number }

// Present is like Names, but leaves out the peers that Add has not started yet.
func (c *Crew) Present() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(c.names), func(name string) bool { return c.peers[name].awaitsAdd })
}

// peer returns the peer with a name, or nil.
func (c *Crew) peer(name string) *peer {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.peers[name]
}

// Prepare creates a machine for a peer that was not passed to New. Add then starts the peer.
func (c *Crew) Prepare(name string) error {
	if c.opt.Grow == nil {
		return errors.ErrUnsupported
	}
	if err := c.opt.Grow(name); err != nil {
		return err
	}
	p := c.newPeer(name, true)
	c.mu.Lock()
	defer c.mu.Unlock()
	p.Roster, c.peers[name], c.names = c.roster, p, append(slices.Clone(c.names), name)
	p.number = len(c.names)
	return nil
}

// newPeer returns a peer that has not started. If later is set, it starts only when Add is called.
func (c *Crew) newPeer(name string, later bool) *peer {
	p := &peer{Peer: record.Peer{Name: name, Roster: -1}, awaitsAdd: later, totals: trafficTotals{mu: NewChanMutex()}}
	p.address = Address{Peer: name}
	if !c.startedByHand() {
		p.machine = c.opt.Machine(name)
		p.commands = c.opt.Program.Commands(name, p.machine)
	}
	p.Status = p.status()
	return p
}

// Add starts peers of Options.Later or of Prepare. The active faults of the network apply to them.
func (c *Crew) Add(ctx context.Context, names []string) error {
	if err := c.markAdded(names); err != nil {
		return err
	}
	if err := c.Start(ctx, names); err != nil {
		return err
	}
	return c.faults.sendTo(ctx, c, names)
}

// markAdded marks peers as added. It fails if one of them was added before.
func (c *Crew) markAdded(names []string) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, name := range names {
		if !c.peers[name].awaitsAdd {
			return fmt.Errorf("%s was already added; to start it again, write: lab restart %[1]s", name)
		}
	}
	for _, name := range names {
		c.peers[name].awaitsAdd = false
	}
	return nil
}
