package crew

import (
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"peerlab.example/peerlab/internal/network/nat"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

// A program may refer to another peer by its address or its member ID instead of its name in the
// suite. This file tracks these aliases, so that checks can tell which peer is meant.

// noteAliases adds the peer's member ID and address to its aliases, if e is the event of its own
// join. The caller holds Crew.mu.
func (p *peer) noteAliases(e *eventv1.Event) {
	if m := e.GetJoined(); m.GetPeer() == p.Name {
		p.aliases, p.id = append(p.aliases, m.GetId(), m.GetAddr()), m.GetId()
	}
}

// Moved reports whether an alias of a peer is stale. That is an address from before a move, or an
// old ID of the form name@address, which peers without membership have.
func (c *Crew) Moved(name, alias string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	p := c.peers[name]
	return slices.Contains(p.formerHosts, alias) || alias != p.id && strings.HasPrefix(alias, name+"@") && slices.Contains(p.aliases, alias)
}

// Aliases returns the names by which other peers may know a peer: its $HOST:$PORT, the past and
// present addresses of its router, and its member IDs and addresses. An old address stays in the
// list until another peer takes it over.
func (c *Crew) Aliases(name string) []string {
	c.mu.Lock()
	p := c.peers[name]
	all, moves := slices.Clone(p.aliases), p.moves
	c.mu.Unlock()
	if p.machine == nil {
		return all
	}
	at := p.machine.Addresses()
	add := func(host string) { all = append(all, net.JoinHostPort(host, strconv.Itoa(at.Port))) }
	add(at.Host)
	// Behind a NAT router, the others see its public address, which changes with each move.
	if own, err := netip.ParseAddr(at.Host); err == nil && own.Is4() && c.opt.Routers != nil {
		for n := range moves + 1 {
			add(nat.PublicAddr(own, n).String())
		}
	}
	return all
}
