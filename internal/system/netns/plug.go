package netns

import (
	"context"
	"net/netip"

	"github.com/rs/zerolog"

	"peerlab.example/peerlab/internal/network/nat"
	"peerlab.example/peerlab/internal/system/plug"
)

// Unplug cuts a peer's machine off until PlugIn, as if its cable were pulled: it receives nothing
// from the others, and sends them no TCP. Only the coordinator can still reach it. Changing the
// faults with Set does not undo that.
func (l *Namespaces) Unplug(name string) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.peers[name].silent = true
	return l.silence(name)
}

// silence drops the traffic between a peer and the current addresses of the others. The caller holds the lock.
func (l *Namespaces) silence(name string) error {
	return inside(l.Namespace(name), func() error { return plug.Out(l.others(name)) })
}

// PlugIn ends the effect of Unplug. The machine has then forgotten its connections, as after a
// reboot.
func (l *Namespaces) PlugIn(name string) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.peers[name].silent = false
	return inside(l.Namespace(name), func() error { return plug.In(l.others(name)) })
}

// others returns all addresses of the lab, except those of one peer and of the hub.
func (l *Namespaces) others(name string) []plug.Other {
	others := []plug.Other{{Net: nat.PublicAddrs}}
	for _, p := range l.order {
		if p.name != name {
			others = append(others, plug.Host(netip.AddrPortFrom(p.addr(), 0)))
		}
	}
	for ip := range l.vacant {
		others = append(others, plug.Host(netip.AddrPortFrom(ip, 0)))
	}
	return others
}

// CheckUnplug returns an error if this kernel cannot do Unplug. Like Probe, it reports nothing if this
// machine cannot run a lab at all.
func CheckUnplug(ctx context.Context) error {
	l, err := New([]string{"alice"}, zerolog.Nop())
	if err != nil || l.Start(ctx) != nil {
		return nil //nolint:nilerr // the run reports it
	}
	defer func() { _ = l.Close() }() // the next Sweep removes what is left
	return l.Unplug("alice")
}
