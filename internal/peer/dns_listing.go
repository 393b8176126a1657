package peer

import (
	"fmt"
	"slices"
	"sync"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/lib/phrase"
)

// A peer can find its group through DNS: a name such as shop.example lists the addresses of some
// members, which serve as seeds for joining. This file keeps the answers of DNS, and decides from
// them which addresses the peer may contact. Addresses are reused, so one that DNS has dropped may
// belong to another deployment by now, and the two groups must not merge.

// dnsListing is what a peer knows from DNS.
type dnsListing struct {
	name string // such as dns:shop.example:7946

	mu         sync.Mutex
	last       dnsAnswer       // guarded by mu
	everListed map[string]bool // guarded by mu; addresses of members that DNS lists or has listed
	manual     []string        // guarded by mu; the addresses of the latest "member join"
}

// dnsAnswer is the result of the lookups so far.
type dnsAnswer struct {
	known bool     // DNS has answered at least once
	addrs []string // of the latest lookup that DNS answered, sorted
	err   error    // of the latest lookup
}

func (l *dnsListing) latest() dnsAnswer {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.last
}

// update stores the result of a lookup. If it failed and found nothing, the earlier addresses stay
// in use, so that partitions heal while DNS is down.
func (l *dnsListing) update(addrs []string, err error, members []app.Member) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.last.err = err
	if err != nil && len(addrs) == 0 {
		return
	}
	everListed := make(map[string]bool)
	for _, m := range members {
		everListed[m.Addr] = l.everListed[m.Addr]
	}
	for _, a := range addrs {
		everListed[a] = true
	}
	l.last.known, l.last.addrs, l.everListed = true, addrs, everListed
}

func (l *dnsListing) setManual(addrs []string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.manual = addrs
}

// others returns the listed addresses except own.
func (a dnsAnswer) others(own string) []string {
	return slices.DeleteFunc(slices.Clone(a.addrs), func(addr string) bool { return addr == own })
}

// describe says what DNS has answered for a name.
func (a dnsAnswer) describe(name string) string {
	switch {
	case len(a.addrs) > 0:
		return fmt.Sprintf("DNS lists %s for %s", someOf(a.addrs), name)
	case !a.known && a.err == nil:
		return "DNS has not been asked for " + name + " yet"
	case a.err != nil:
		return fmt.Sprintf("DNS does not answer for %s: %v", name, a.err)
	}
	return fmt.Sprintf("DNS has no records for %s; check the name, unless this is the first peer", name)
}

// someOf lists the first addresses, and counts the rest.
func someOf(addrs []string) string { return phrase.JoinFirst(addrs, 3, ", ") }

// seedsInDNS returns the addresses at which membership looks for members: those that DNS lists, and
// those of "member join". Until DNS first answers, it returns the addresses saved by the previous
// start instead.
func (p *Peer) seedsInDNS() []string {
	own, l := p.self().Addr, p.dns
	if !l.latest().known {
		return p.remembered()
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	return append(l.last.others(own), l.manual...)
}

// mayCall reports whether membership may try to reach a lost member or a seed at an address.
//
// It may if DNS lists the address, or a user gave it. That is enough to heal a partition, because
// the side without a listed member calls the other side. But DNS may list only a few seeds, and all
// of them may be gone. So two members may also call each other if DNS has never listed either.
func (p *Peer) mayCall(addr string) bool {
	own, l := p.self().Addr, p.dns
	l.mu.Lock()
	defer l.mu.Unlock()
	_, listed := slices.BinarySearch(l.last.addrs, addr)
	return listed || slices.Contains(l.manual, addr) || !l.everListed[addr] && !l.everListed[own]
}
