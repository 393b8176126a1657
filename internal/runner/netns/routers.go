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

	mu     sync.Mutex
	crew   *crew.Crew  // guarded by mu; nil before join
	ledger nat.DropLog // guarded by mu
}

func (r *routers) join(c *crew.Crew) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.crew = c
}

func (r *routers) report(p nat.Packet) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.crew == nil {
		return
	}
	if r.ledger.Add(r.crew.Now(), p); p.Why != "" {
		r.crew.CaptureEvent(event.RouterDrop(p))
	}
}

func (r *routers) Reset(ctx context.Context, name string, move bool) error {
	return r.spaces.ResetRouter(ctx, name, move)
}

func (r *routers) Blocked() []nat.Blocked {
	r.spaces.AwaitReports()
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.ledger.Blocked()
}
