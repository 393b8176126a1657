package peer

import (
	"context"
	"errors"
	"slices"
	"time"

	"peerlab.example/peerlab/internal/sleep"
)

const (
	// lookupTimeout is how long one lookup may take.
	lookupTimeout = 5 * time.Second
	// A peer that is alone looks again after lookupFirst, and then waits twice as long each time, up
	// to lookupMost. A peer with company looks again after lookupMost.
	lookupFirst = time.Second
	lookupMost  = 30 * time.Second
)

// lookUp asks Deps.Lookup for addresses. If it fails, the addresses of the last time stay in use.
func (p *Peer) lookUp(ctx context.Context) []string {
	if p.deps.Lookup == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	found, err := p.deps.Lookup(ctx)
	if err != nil && !errors.Is(ctx.Err(), context.Canceled) {
		p.log.Warn().Err(err).Msg("cannot look up members; trying again later")
	}
	own := p.self().Addr
	found = slices.DeleteFunc(found, func(a string) bool { return a == own })
	p.mu.Lock()
	defer p.mu.Unlock()
	if err == nil || len(found) > 0 {
		p.found = found
	}
	return slices.Clone(p.found)
}

// keepLooking repeats the lookup until the peer closes, because members may get new addresses.
// Membership tries the addresses that it does not know.
func (p *Peer) keepLooking() {
	for wait := lookupFirst; sleep.For(p.ctx, wait) == nil; {
		if p.membership().Number(isAlive) <= 1 {
			wait = min(2*wait, lookupMost)
		} else {
			wait = lookupMost
		}
		if p.now().joined {
			p.lookUp(p.ctx)
		}
	}
}

// seeds returns the addresses that membership tries while it does not know them.
func (p *Peer) seeds() []string {
	known := p.remembered()
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Concat(known, p.found)
}
