package peer

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"
)

// This file decides when a peer is ready, as for a readiness probe of Kubernetes. The hard case is
// a peer that is alone: it may be the first of its group, or it may just not have found the others.
// It tells these apart by the addresses that DNS or the bootstrap service's roster lists.

// assumeFirstAfter is how long a peer waits for other members if DNS does not show whether there
// are any. It covers the 30 s of negative caching in the DNS of Kubernetes, and one more lookup.
const assumeFirstAfter = 40 * time.Second

// Ready returns nil once the peer has found a member, or knows that it is the first of its group.
// Otherwise the error says what the peer waits for. One member is enough, because it knows the
// others, and some listed addresses may belong to members that have crashed.
//
// A peer stays ready until it leaves. Otherwise, in a group of two, a crash of one instance would
// take the other out of service too.
func (p *Peer) Ready() error {
	s := p.snapshot()
	switch {
	case !s.joined:
		return errors.New("the peer has not joined its group")
	case s.ready || p.Alive() > 1:
		return nil
	case p.dns != nil:
		a := p.dns.latest()
		listsOnlyThisPeer := a.err == nil && slices.Equal(a.addrs, []string{p.self().Addr})
		if !listsOnlyThisPeer {
			return fmt.Errorf("the peer has found no member yet: %s", a.describe(p.dns.name))
		}
	case p.deps.Bootstrap != nil:
		if s.roster == nil {
			return fmt.Errorf("the peer has found no member yet: bootstrap service %s does not answer", p.cfg.BootstrapAddr)
		}
		if others := p.rosterAddrs(); len(others) > 0 {
			return fmt.Errorf("the peer has found no member yet: the roster lists %s", someOf(others))
		}
	}
	return nil
}

// noteReady makes the peer stay ready if it is ready now.
func (p *Peer) noteReady() {
	if s := p.snapshot(); !s.ready && p.Ready() == nil {
		p.setReady(s)
	}
}

// setReady makes the peer ready, unless it has left the group since the snapshot s was taken.
func (p *Peer) setReady(s groupState) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.members == s.members {
		p.ready = true
	}
}

// checkIfFirst runs after each DNS lookup. After assumeFirstAfter, a peer that is alone counts as
// the first of its group in two cases:
//
//   - DNS lists nobody. It may list only instances that are ready.
//   - DNS lists this peer, and no member is at the other addresses. They may not have started yet.
//
// checkIfFirst returns an error if a member may be at an address, but the peer cannot join it.
func (p *Peer) checkIfFirst(ctx context.Context) error {
	p.noteReady()
	s, a := p.snapshot(), p.dns.latest()
	if !s.joined || s.ready || !a.known {
		return nil
	}
	own := s.gossip().Addr()
	for _, addr := range a.others(own) {
		if err := s.gossip().TryJoin(ctx, addr); err != nil {
			return err
		}
	}
	listsNobody := len(a.addrs) == 0 && a.err == nil
	listsThisPeer := slices.Contains(a.addrs, own)
	if time.Since(s.since) >= assumeFirstAfter && (listsNobody || listsThisPeer) {
		p.setReady(s)
	}
	return nil
}
