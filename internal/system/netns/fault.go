package netns

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"runtime"

	"github.com/rs/zerolog"
	"golang.org/x/sync/errgroup"

	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/network/nat"
	"peerlab.example/peerlab/internal/system/kernel"
)

// This file injects network faults into a lab, which is a set of network namespaces joined by a
// bridge. Package kernel does the work in the namespace of each peer. "Links" are the fixed
// latencies and bandwidths of the run.

// SetLinks gives the peers their links. Call it once, after Start and before Set.
func (l *Namespaces) SetLinks(ctx context.Context, links network.Links) error {
	l.mu.Lock()
	l.links = links
	l.mu.Unlock()
	return l.Set(ctx, nil)
}

// Set replaces all active faults. As on a real network, connections stay open, and TCP sends lost
// packets again. Faults never affect the traffic of the coordinator. After an error, some of the
// old faults may still be active.
func (l *Namespaces) Set(ctx context.Context, faults []network.Fault) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closed || l.hub == "" {
		return fmt.Errorf("the lab is not running: %w", net.ErrClosed)
	}
	l.faults = faults
	return l.apply(ctx)
}

// apply gives the links and the faults to the kernel. The caller holds the lock.
func (l *Namespaces) apply(ctx context.Context) error {
	// A device ignores the bits in which public addresses differ, but routes need each address.
	addrs, all := l.ownAddrs(), l.allAddrs()
	return l.eachPeer(ctx, func(p *peer) error {
		ns, _ := l.edge(p) // that of its router, or else its own
		return errors.Join(
			inside(l.Namespace(p.name), func() error { return p.routes.Set(p.name, all, l.faults) }),
			inside(ns, func() error { return p.device.Set(p.name, addrs, l.links, l.faults) }),
		)
	})
}

// ResetConnection resets one TCP connection of a peer, among those that the fault r selects. key
// decides which. It returns the name of the other end, or "" if r selects none.
func (l *Namespaces) ResetConnection(_ context.Context, name string, r network.Fault, key uint64) (other string, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	err = inside(l.Namespace(name), func() (err error) {
		other, err = kernel.Reset(name, l.allAddrs(), r, key)
		return err
	})
	return other, err
}

// ownAddrs returns the addresses of the peers for package kernel. The caller holds the lock.
func (l *Namespaces) ownAddrs() map[string]netip.AddrPort {
	addrs := map[string]netip.AddrPort{}
	for _, p := range l.order {
		addrs[p.name] = netip.AddrPortFrom(p.addr(), 0)
	}
	return addrs
}

// allAddrs returns the addresses of the peers, and the public addresses of their NAT routers: all
// that a router has had, and the one that it gets at its next move.
func (l *Namespaces) allAddrs() map[string]netip.AddrPort {
	addrs := l.ownAddrs()
	for _, p := range l.routed {
		for moves := range p.router.moves + 2 { // from 0 to the next move
			public := nat.PublicAddr(p.addr(), moves)
			addrs[kernel.Alias(p.name, public.String())] = netip.AddrPortFrom(public, 0)
		}
	}
	return addrs
}

// prepareDevices makes the peers ready for links and faults.
func (l *Namespaces) prepareDevices(ctx context.Context) error {
	return l.eachPeer(ctx, func(p *peer) error {
		ns, dev := l.edge(p)
		// All public addresses of a router share their last two bytes with the address of its peer.
		// So filters that ignore the first two recognize the peer behind each.
		const firstTwoBytes = 0xffff << 16
		p.device = kernel.Device{Name: dev, Ignored: firstTwoBytes}
		if err := inside(ns, func() error { p.device.Prepare(p.addr()); return nil }); err != nil {
			return err
		}
		// Use the same congestion control as the simulation, whatever the machine's default is.
		return inside(l.Namespace(p.name), func() error { kernel.UseCUBIC(); return nil })
	})
}

// eachPeer calls f for several peers at a time, until it fails or ctx ends.
func (l *Namespaces) eachPeer(ctx context.Context, f func(*peer) error) error {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(runtime.GOMAXPROCS(0))
	for _, p := range l.order {
		group.Go(func() error {
			if ctx.Err() != nil {
				return context.Cause(ctx)
			}
			if err := f(p); err != nil {
				return fmt.Errorf("network of %s: %w", p.name, err)
			}
			return nil
		})
	}
	return group.Wait()
}

// Lacks says why this machine cannot inject some faults. A field is nil if it can.
type Lacks struct {
	Loss  error // also partitions
	Limit error // bandwidth, also that of links
	Delay error // latency, also that of links, duplicates and reordering
	Route error // sends that fail
	Reset error
}

// Probe tries faults in a small lab. It reports nothing if this machine cannot run a lab at all,
// because Start reports that.
func Probe(ctx context.Context) (lacks Lacks) {
	l, err := New(nil, zerolog.Nop())
	if err != nil || l.Start(ctx) != nil {
		return lacks
	}
	defer func() { _ = l.Close() }() // the next Sweep removes what is left
	_ = inside(l.hub, func() error {
		found := kernel.Probe()
		lacks = Lacks{
			Loss: found[network.Loss], Limit: found[network.Bandwidth], Delay: found[network.Latency],
			Route: found[network.Unreachable], Reset: found[network.Reset],
		}
		return nil
	})
	return lacks
}
