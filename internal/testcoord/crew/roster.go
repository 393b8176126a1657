package crew

import (
	"context"
	"time"

	"peerlab.example/peerlab/internal/lib/sleep"
	bootstrapv1 "peerlab.example/peerlab/proto/peerlab/bootstrap/v1"
)

// The roster is the bootstrap service's list of the peers that have registered there. The crew
// follows its size through a gRPC stream, so that expectations can check it.

// ForgetRoster calls do, which must break that stream, for example by stopping the service. It then
// waits until the crew has noticed. Otherwise the next steps could still see the old roster.
func (c *Crew) ForgetRoster(ctx context.Context, do func(context.Context) error) error {
	c.mu.Lock()
	ended, known := c.rosterEnded, c.roster >= 0
	c.mu.Unlock()
	if err := do(ctx); err != nil || !known {
		return err
	}
	select {
	case <-ended:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// WatchRoster follows the size of the roster in the background until ctx ends.
func (c *Crew) WatchRoster(ctx context.Context) {
	if c.opt.Bootstrap == nil {
		return
	}
	c.group.Go(func() {
		for ctx.Err() == nil {
			stream, err := c.opt.Bootstrap.Watch(ctx, &bootstrapv1.WatchRequest{Group: c.opt.Group})
			for err == nil {
				var m *bootstrapv1.WatchResponse
				if m, err = stream.Recv(); err == nil {
					c.setRoster(int(m.GetRoster().GetCount()))
				}
			}
			c.opt.Log.Debug().Err(err).Msg("the roster stream ended")
			c.setRoster(-1)
			_ = sleep.For(ctx, 100*time.Millisecond) // the loop ends with ctx
		}
	})
}

// setRoster sets the size of the roster, or -1 if it is unknown.
func (c *Crew) setRoster(size int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.roster = size; size < 0 {
		close(c.rosterEnded)
		c.rosterEnded = make(chan struct{})
	}
	for _, p := range c.peers {
		p.Roster = size
		c.notify(p, nil)
	}
}
