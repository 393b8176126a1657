package netns

import (
	"context"
	"sync"

	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/network/nat"
	"peerlab.example/peerlab/internal/system/netns"
	"peerlab.example/peerlab/internal/testcoord/crew"
)

// routers implements crew.Routers. It records the packets that the kernel's NAT routers report.
type routers struct {
	spaces *netns.Namespaces

	mu    sync.Mutex
	crew  *crew.Crew  // guarded by mu; the peers, clock and events of the run; nil before join
	drops nat.DropLog // guarded by mu
}

// join is called when the run begins. Earlier reports are ignored.
func (r *routers) join(c *crew.Crew) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.crew = c
}

// report receives each packet that a router has dropped or let in. A drop has a reason in p.Why,
// and also becomes an event of the run.
func (r *routers) report(p nat.Packet) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.crew == nil {
		return
	}
	if r.drops.Add(r.crew.Now(), p); p.Why != "" {
		r.crew.CaptureEvent(event.RouterDrop(p))
	}
}

// Reset makes the router of a peer forget its NAT mappings. With move, it also gets a new address.
func (r *routers) Reset(ctx context.Context, name string, move bool) error {
	return r.spaces.ResetRouter(ctx, name, move)
}

// Blocked returns the flows whose latest packet was dropped. It first waits for pending reports.
func (r *routers) Blocked() []nat.Blocked {
	r.spaces.AwaitReports()
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.drops.Blocked()
}
