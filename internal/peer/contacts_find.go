package peer

import (
	"context"
	"errors"
	"slices"
	"sync"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/bootstrap"
	"peerlab.example/peerlab/internal/lib/phrase"
)

// A peer that runs without membership (gossip) knows only a few other peers, its contacts. This
// file finds them: in the roster that the bootstrap service keeps, in DNS, or in the file that the
// peer saved during its previous start.

// maxContacts limits the number of contacts that come from DNS or from the previous start.
const maxContacts = 16

// joinContacts is all that a peer without membership does to join: it finds out whom to contact.
// Calling it again does nothing.
func (p *Peer) joinContacts(ctx context.Context, say Progress) error {
	if p.snapshot().joined {
		return nil
	}
	if err := p.createContacts(); err != nil {
		return err
	}
	if err := p.register(ctx, say); err != nil {
		return err
	}
	if p.dns != nil {
		p.updateFromDNS(ctx, quickLookup)
	}
	for _, e := range p.snapshot().roster.GetPeers() {
		if e.GetProtocol() != bootstrap.DirectProtocol {
			say("note: ignoring contact %s: it uses membership, and this peer has --profile none", e.GetName())
		}
	}
	p.mu.Lock()
	p.started, p.joined, p.ready = true, true, true
	p.mu.Unlock()
	p.deps.Events.Emit(memberEvent(app.MemberEvent{Change: app.Joined, Member: p.self()}))
	return nil
}

// createContacts installs the list of contacts, filled with those of the previous start.
func (p *Peer) createContacts() error {
	p.tuneMu.Lock()
	defer p.tuneMu.Unlock()
	if p.hasMembership() {
		return errors.New("the profile has changed during init; run init again")
	}
	c := newContacts(p.cfg.Name, p.RPCAddr(), p.clock.Now(), p.addrBook)
	if p.deps.Bootstrap != nil || p.dns != nil {
		c.replace(p.recallContacts(c))
	}
	p.addrBook.record(p.cfg.Name, c.self.RPCAddr, seenAlive)
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.members == nil {
		p.members = c
	}
	return nil
}

// recallContacts returns the contacts of the previous start.
func (p *Peer) recallContacts(c *contacts) (members []app.Member) {
	p.saveMu.Lock()
	defer p.saveMu.Unlock()
	for _, id := range p.saved.Contacts {
		if m, valid := c.Member(id); valid { // parses the ID, so c need not know it
			members = append(members, m)
		}
	}
	return members
}

// rememberContacts saves one list of at most maxContacts IDs, with the current contacts before
// those that were saved earlier. The caller holds saveMu.
func (p *Peer) rememberContacts() {
	others := slices.DeleteFunc(slices.Clone(p.Members()), func(m app.Member) bool { return m.Self })
	ids := phrase.Each(others, func(m app.Member) string { return m.ID })
	ids = append(ids, phrase.Without(p.saved.Contacts, ids)...)
	state := p.saved
	state.Contacts = ids[:min(len(ids), maxContacts)]
	p.save(state)
}

// resolveDNSContacts asks the peers that DNS lists for their identities, and makes them the
// contacts. All peers ask the same few addresses, so their lists of members, which are sorted by
// age, begin with the same peer. Once DNS has answered, the remembered contacts are dropped.
func (p *Peer) resolveDNSContacts(ctx context.Context) {
	c, noMembership := p.directory().(*contacts)
	listed := p.dns.latest()
	if !noMembership || !listed.known {
		return
	}
	var found []app.Member
	// Ask maxContacts addresses at a time, until a batch yields a contact.
	for addrs := range slices.Chunk(listed.others(p.RPCAddr()), maxContacts) {
		found = make([]app.Member, len(addrs))
		var asking sync.WaitGroup
		for i, addr := range addrs {
			asking.Go(func() { found[i], _ = p.whoIsAt(ctx, addr) }) // a peer may not have started yet
		}
		asking.Wait()
		for _, m := range found {
			if m.Name == p.Name() && !m.Self {
				p.warnOfDuplicateName(m.ID)
			}
		}
		found = slices.DeleteFunc(found, func(m app.Member) bool { return m.ID == "" || m.Name == p.Name() })
		if len(found) > 0 {
			break
		}
	}
	c.replace(found)
	signal(p.addrsChanged)
}

// notifyNewContacts gives each Observer a Joined event for the contacts that it does not know yet.
// Only one goroutine calls it.
func (p *Peer) notifyNewContacts() {
	current := p.Members()
	for _, h := range p.apps {
		run := h.currentRun.Load()
		observer, observes := h.app.(app.Observer)
		if !observes || run.contacts.Load() == nil { // nil until its Start has returned, and with membership
			continue
		}
		known := *run.contacts.Swap(&current)
		for _, m := range current {
			if run.Err() == nil && !slices.ContainsFunc(known, func(k app.Member) bool { return k.ID == m.ID }) {
				h.callRecovering("Observe", func() { observer.Observe(app.MemberEvent{Change: app.Joined, Member: m}) })
			}
		}
	}
}
