package crew

import (
	"context"
	"errors"
	"fmt"

	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/network/nat"
)

// Routers are the NAT routers behind which a suite can place its peers.
type Routers interface {
	// Reset makes the router of a peer forget its mappings. With move, it gets a new address.
	Reset(ctx context.Context, name string, move bool) error
	// Blocked returns the flows that the routers have dropped. Their times count from the start of
	// the run.
	Blocked() []nat.Blocked
}

// ResetRouter makes the router of a peer forget its mappings or move to a new public address, and
// records that as a fault without a length.
func (c *Crew) ResetRouter(ctx context.Context, name string, action nat.Action) error {
	if c.opt.Routers == nil {
		return errors.ErrUnsupported
	}
	if err := c.opt.Routers.Reset(ctx, name, action == nat.Move); err != nil {
		return fmt.Errorf("router of %s: %w", name, err)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if action == nat.Move {
		c.peers[name].moves++
	}
	c.addInstantFault(c.peers[name], event.Router, string(action))
	return nil
}

// addInstantFault records a fault without a length, also if the peer is down. The caller holds the lock.
func (c *Crew) addInstantFault(p *peer, kind, detail string) {
	if p.instance != nil && !c.closed {
		c.addFault(p.instance, event.MachineFault(kind, p.Name, detail, true))
		c.addFault(p.instance, event.MachineFault(kind, p.Name, detail, false))
	}
}
