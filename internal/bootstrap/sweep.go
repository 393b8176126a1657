package bootstrap

import (
	"context"
	"errors"
	"time"

	"peerlab.example/peerlab/internal/lib/sleep"
	bootstrapv1 "peerlab.example/peerlab/proto/peerlab/bootstrap/v1"
)

// A roster lists the peers through which newcomers join a group, and each of its entries has a
// lease. A sweep goes through all rosters and removes the entries whose leases have expired.
//
// Peers cannot renew their leases while the store is down. So a sweep that finds it down sets
// Service.upSince to now, which gives all peers one more lease period.

// minSweep and maxSweep limit the time between two sweeps. A late sweep does no harm, because calls
// ignore ended leases.
const (
	minSweep = 50 * time.Millisecond
	maxSweep = time.Second
)

// sweep regularly drops ended leases until the service is closed.
func (s *Service) sweep() {
	for {
		next, err := s.sweepOnce()
		if err != nil && s.ctx.Err() == nil {
			s.storeErrLog.Error().Err(err).Msg("store failed: cannot remove expired leases")
		}
		if sleep.For(s.ctx, max(time.Until(next), minSweep)) != nil {
			return
		}
	}
}

// sweepOnce drops the leases that have ended, and returns when to sweep again.
func (s *Service) sweepOnce() (next time.Time, err error) {
	now := time.Now()
	next = now.Add(maxSweep)
	var rosters []*bootstrapv1.Roster
	err = s.callStore(s.ctx, "groups", func(ctx context.Context) error {
		rosters, err = s.store.All(ctx)
		return err
	})
	if err != nil && len(rosters) == 0 { // the store is down, and not just damaged
		s.upSince.Store(new(time.Now()))
	}
	sizes := make(map[string]int, len(rosters))
	for _, r := range rosters {
		if countExpired(r, now) > 0 {
			after, failed := s.apply(s.ctx, r.GetGroup(), Expire)
			if failed != nil {
				s.upSince.Store(new(time.Now())) // renewals cannot be written either
				err = errors.Join(err, failed)
				continue
			}
			r = after
		}
		for _, p := range r.GetPeers() {
			if ends := p.GetExpiresAt().AsTime(); ends.Before(next) {
				next = ends
			}
		}
		sizes[r.GetGroup()] = len(r.GetPeers())
	}
	if err == nil {
		s.meter.Swept(sizes)
	}
	return next, err
}
