package peer

import (
	"cmp"
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"time"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/daemon"
	"peerlab.example/peerlab/internal/lib/sleep"
	bootstrapv1 "peerlab.example/peerlab/proto/peerlab/bootstrap/v1"
)

// rosterKeeper is a peer's background task that keeps the roster filled with live members. The
// roster is the bootstrap service's short list of peers through which newcomers join. It has
// max_peers slots, and an entry expires unless its peer renews its lease.
//
//   - The peers in the roster and the oldest other members call Refill three times per lease. This
//     renews their entry, or adds one if there is room.
//   - They also call Refill when a member is gone that was in the roster or old enough for it.
//   - A peer that sees no other members calls more often if the roster names some, because their
//     addresses may have changed.
//
// A peer outside the roster calls only if fewer than max_peers-1+min_refill_candidates live members
// are older. So at least min_refill_candidates peers ask for a free slot. The other members do not
// call, and may learn late that max_peers has grown.
//
// If the peers run without membership (gossip), nobody knows who is gone or old. A peer outside the
// roster then calls after a random time of up to idleLeases leases, so that a free slot is soon
// taken, and thousands of peers do not flood the service. It also calls when an application asks
// for members, at most once per lease.
type rosterKeeper struct {
	peer    *Peer
	self    *bootstrapv1.Peer
	wake    chan struct{} // holds a value when a slot may be free
	refresh chan struct{} // holds a value when an application has got members from an old roster
	stop    context.CancelFunc
	done    chan struct{}
}

// startKeeper starts the keeper, unless it is running already. Its close method stops it.
func (p *Peer) startKeeper(self *bootstrapv1.Peer) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.keeper != nil {
		return
	}
	ctx, cancel := context.WithCancel(p.ctx)
	k := &rosterKeeper{peer: p, self: self, wake: make(chan struct{}, 1), refresh: make(chan struct{}, 1), stop: cancel, done: make(chan struct{})}
	p.keeper = k
	p.goroutines.Go(func() {
		defer close(k.done)
		k.run(ctx)
	})
}

func (k *rosterKeeper) close() {
	k.stop()
	<-k.done
}

// leave gives up the slot in the roster. It calls the service even if the last known roster does
// not list this peer, because another peer's Refill or an operator may have changed the roster.
func (k *rosterKeeper) leave(ctx context.Context) {
	k.close()
	p := k.peer
	resp, err := p.deps.Bootstrap.Leave(ctx, &bootstrapv1.LeaveRequest{Group: p.cfg.Group, Id: k.self.GetId()})
	switch {
	case err == nil:
		p.sawRoster(resp.GetRoster())
	case !errors.Is(ctx.Err(), context.Canceled):
		// This is no failure, because the entry ends with its lease.
		p.log.Warn().Str("error", daemon.Reason(err)).Msg("cannot deregister from the bootstrap service; this peer stays listed until its lease expires")
	}
}

// gone wakes the keeper if a member that has left or was lost may have freed a slot.
func (k *rosterKeeper) gone(m app.Member) {
	r := k.peer.snapshot().roster
	if entryOf(r, m.ID) != nil || k.peer.rank(m) < int(r.GetConfig().GetMaxPeers()) {
		signal(k.wake)
	}
}

// After a failed call, the keeper waits for keeperBackoffMin, and then twice as long each time, up
// to keeperBackoffMax. It does the same while isIsolated returns true.
const (
	keeperBackoffMin = time.Second
	keeperBackoffMax = 30 * time.Second
)

// idleLeases is the longest time between two calls of a peer without membership, in leases.
const idleLeases = 10

// pause returns the time until the next call, if all goes well.
func (k *rosterKeeper) pause(r *bootstrapv1.Roster) time.Duration {
	lease := r.GetConfig().GetLease().AsDuration()
	if lease > 0 && !k.peer.hasMembership() && entryOf(r, k.self.GetId()) == nil {
		return 1 + rand.N(idleLeases*lease)
	}
	const callsPerLease = 3
	return cmp.Or(lease/callsPerLease, keeperBackoffMax) // lease is 0 before the first answer
}

func (k *rosterKeeper) run(ctx context.Context) {
	answered := true
	backoff := keeperBackoffMin
	for {
		r := k.peer.snapshot().roster
		wait, isolated := k.pause(r), k.isIsolated(r)
		if answered && r != nil && !isolated {
			backoff = keeperBackoffMin
		} else {
			wait = min(wait, backoff)
			backoff = min(2*backoff, keeperBackoffMax)
		}
		refresh := k.refresh
		if !answered {
			refresh = nil // while the service is down, applications must not cut the backoff short
		}
		select {
		case <-ctx.Done():
			return
		case <-k.wake:
		case <-refresh:
			if time.Since(k.peer.snapshot().seenAt) < r.GetConfig().GetLease().AsDuration() {
				continue // the last call has already refreshed the roster
			}
		case <-time.After(wait - rand.N(wait/10+1)): // keeps peers from calling at the same time
			if isolated && !k.isIsolated(r) {
				continue // other members have appeared
			}
		}
		err := k.call(ctx)
		if ctx.Err() != nil {
			return
		}
		if retryAfter := daemon.RetryAfter(err); retryAfter > 0 {
			_ = sleep.For(ctx, retryAfter) // the next round notices the end of ctx
		} else if err == nil {
			k.peer.notifyNewContacts()
			k.peer.warnOfIgnored(ctx, k.self)
		} else if answered {
			k.peer.log.Warn().Str("error", daemon.Reason(err)).Msg("the bootstrap service is not responding; retrying")
		}
		answered = err == nil
	}
}

// isIsolated reports whether the roster names others while this peer is alone.
func (k *rosterKeeper) isIsolated(r *bootstrapv1.Roster) bool {
	isOther := func(e *bootstrapv1.Peer) bool { return e.GetId() != k.self.GetId() }
	return k.peer.Alive() <= 1 && slices.ContainsFunc(r.GetPeers(), isOther)
}

// call calls the service if this peer has never reached the service, is in the roster, or is old
// enough to ask for a free slot.
func (k *rosterKeeper) call(ctx context.Context) error {
	p := k.peer
	r := p.snapshot().roster
	// enroll also removes our entry from before a crash. A fault may have prevented that earlier.
	if r == nil || k.isIsolated(r) && formerEntry(r, k.self) != nil {
		return p.enroll(ctx, k.self)
	}
	candidates := int(r.GetConfig().GetMaxPeers()) - 1 + int(r.GetConfig().GetMinRefillCandidates())
	if p.hasMembership() && entryOf(r, k.self.GetId()) == nil && p.rank(p.self()) >= candidates {
		return nil
	}
	req := &bootstrapv1.RefillRequest{Group: p.cfg.Group, Candidate: k.self}
	_, err := p.handleRosterAnswer(p.deps.Bootstrap.Refill(ctx, req))
	return err
}

// rank returns how many live members are older than m. Like the roster, it orders members of the
// same age by ID.
func (p *Peer) rank(m app.Member) int {
	return p.count(func(o app.Member) bool {
		return o.Live() && cmp.Or(o.JoinedAt.Compare(m.JoinedAt), cmp.Compare(o.ID, m.ID)) < 0
	})
}
