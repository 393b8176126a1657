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
type Meters struct {
	lab    *Namespaces
	byName map[string]*meter.Meter
}

// StartMeters begins to count. Call it once, after Start.
func (l *Namespaces) StartMeters() (Meters, error) {
	all := Meters{l, map[string]*meter.Meter{}}
	for _, p := range l.order[1:] { // without the bootstrap service
		err := inside(l.Namespace(p.name), func() error {
			m, err := meter.Start(addr(p.index), netip.AddrPortFrom(l.HubAddr(), 0))
			if err == nil {
				all.byName[p.name] = m
			}
			return err
		})
		if err != nil {
			return Meters{}, errors.Join(err, all.Close())
		}
	}
	return all, nil
}

// Read returns what a peer has sent and received.
func (all Meters) Read(_ context.Context, name string) (t network.Traffic, err error) {
	l, m := all.lab, all.byName[name]
	if m == nil {
		return t, fmt.Errorf("there is no namespace for %q", name)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if t, err = m.Read(); err != nil || l.links.Own[name].Up == 0 {
		return t, err
	}
	ns, _ := l.edge(l.peers[name])
	err = inside(ns, func() (err error) {
		t, err = l.peers[name].device.AfterUplink(t)
		return err
	})
	return t, err
}

// Close releases the namespaces.
func (all Meters) Close() (err error) {
	for _, m := range all.byName {
		err = errors.Join(err, m.Close())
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
