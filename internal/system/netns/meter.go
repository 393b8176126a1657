package netns

import (
	"context"
	"errors"
	"fmt"
	"net/netip"

	"github.com/rs/zerolog"

	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/system/meter"
)

// Meters count the traffic of each peer, without that of the coordinator.
type Meters struct{ lab *Namespaces }

// StartMeters begins to count. Call it once, after Start.
func (l *Namespaces) StartMeters() (Meters, error) {
	all := Meters{l}
	for _, p := range l.order[1:] { // without the bootstrap service
		err := inside(l.Namespace(p.name), func() (err error) {
			p.meter, err = meter.Start(p.addr(), netip.AddrPortFrom(l.HubAddr(), 0))
			return err
		})
		if err != nil {
			return all, errors.Join(err, all.Close())
		}
	}
	return all, nil
}

// Read returns what a peer has sent and received.
func (all Meters) Read(_ context.Context, name string) (t network.Traffic, err error) {
	l, p := all.lab, all.lab.peers[name]
	if p == nil || p.meter == nil {
		return t, fmt.Errorf("there is no namespace for %q", name)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if t, err = p.meter.Read(); err != nil || l.links.Own[name].Up == 0 {
		return t, err
	}
	// The peer has a limited uplink, so count as sent only what has left that queue.
	ns, _ := l.edge(p)
	err = inside(ns, func() (err error) {
		t, err = p.device.AfterUplink(t)
		return err
	})
	return t, err
}

// Close releases the namespaces.
func (all Meters) Close() (err error) {
	for _, p := range all.lab.order {
		if p.meter != nil {
			err = errors.Join(err, p.meter.Close())
		}
	}
	return err
}

// CheckMeters returns why this kernel cannot count traffic. It returns nil if this machine cannot run a lab
// at all, because Start reports that.
func CheckMeters(ctx context.Context) error {
	l, err := New([]string{"alice"}, zerolog.Nop())
	if err != nil || l.Start(ctx) != nil {
		return nil //nolint:nilerr // see above
	}
	defer func() { _ = l.Close() }() // the next Sweep removes what is left
	all, err := l.StartMeters()
	return errors.Join(err, all.Close())
}
