package peer

import (
	"slices"
	"time"

	"peerlab.example/peerlab/internal/lib/sleep"
)

// This file saves the addresses of some members in Deps.Memory, usually a file. With them, a
// restarted peer finds its group even if the bootstrap service is down, or if its roster (its short
// list of members) names only peers on the other side of a partition.

const (
	// rememberPause bounds how often Memory is written to, because many members may join at once.
	rememberPause = 20 * time.Millisecond
	// maxRemembered is how many addresses are saved. Some of them should still work at the next
	// start, and trying them all should not take long.
	maxRemembered = 8
)

func (p *Peer) loadRemembered() {
	if p.deps.Memory == nil {
		return
	}
	r, err := p.deps.Memory.Load()
	if err != nil {
		p.log.Warn().Err(err).Msg("cannot read cached member addresses")
	}
	p.saveMu.Lock()
	p.saved = r
	p.saveMu.Unlock()
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, m := range r.Members {
		p.addrBook.record(m.Name, m.Addr, onlyHeardOf)
		p.knownAddrs = append(p.knownAddrs, m.Addr)
	}
}

// remembered returns the known addresses to try, without this peer's own.
func (p *Peer) remembered() []string {
	own := p.self().Addr
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(p.knownAddrs), func(a string) bool { return a == own })
}

// rememberLoop calls rememberNow when the addresses may have changed, until the peer closes. It has
// its own goroutine, because the goroutine that reports members must not wait for the disk.
func (p *Peer) rememberLoop() {
	for {
		select {
		case <-p.addrsChanged:
			p.rememberNow()
		case <-p.ctx.Done():
			return
		}
		_ = sleep.For(p.ctx, rememberPause)
	}
}

// rememberNow saves the addresses of the roster and of the oldest live members for the next start.
// It drops the addresses of earlier starts once this peer has met a member, because another group
// may use them by then.
func (p *Peer) rememberNow() {
	p.saveMu.Lock()
	defer p.saveMu.Unlock()
	if !p.hasMembership() {
		p.rememberContacts()
		return
	}
	var met []string
	for _, m := range p.Members() {
		if m.Live() && !m.Self {
			met = append(met, m.Addr)
		}
	}
	id, roster := p.self().ID, p.rosterAddrs()
	p.mu.Lock()
	if len(met) > 0 {
		p.knownAddrs = nil
	}
	p.knownAddrs = toRemember(roster, met, p.knownAddrs)
	state := Remembered{ID: id}
	for _, a := range p.knownAddrs {
		state.Members = append(state.Members, RememberedMember{Name: p.addrBook.name(a), Addr: a})
	}
	p.mu.Unlock()
	p.save(state)
}

// save writes to Memory if something has changed. The caller holds saveMu.
func (p *Peer) save(state Remembered) {
	same := state.ID == p.saved.ID && slices.Equal(state.Members, p.saved.Members) && slices.Equal(state.Contacts, p.saved.Contacts)
	if p.deps.Memory == nil || same {
		return
	}
	if err := p.deps.Memory.Save(state); err != nil {
		p.log.Warn().Err(err).Msg("cannot cache member addresses")
		return
	}
	p.saved = state
}

// toRemember chooses the addresses to save: some of the roster, members that this peer has met, the
// rest of the roster, and then older addresses.
func toRemember(roster, met, known []string) (addrs []string) {
	half := roster[:min(len(roster), maxRemembered/2)]
	for _, a := range slices.Concat(half, met, roster, known) {
		if len(addrs) < maxRemembered && !slices.Contains(addrs, a) {
			addrs = append(addrs, a)
		}
	}
	return addrs
}
