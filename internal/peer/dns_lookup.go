package peer

import (
	"context"
	"slices"
	"sync"
	"time"

	"peerlab.example/peerlab/internal/lib/sleep"
)

// This file looks up the addresses of members in DNS, for a peer whose setting "bootstrap" is a
// name such as dns:shop.example:7946. The peer asks when it joins, and then at intervals.

const (
	// lookupTimeout is how long one lookup may take.
	lookupTimeout = 5 * time.Second
	// lookupShortTimeout is how long a peer waits for DNS when it has addresses to call already.
	lookupShortTimeout = 500 * time.Millisecond
	// A peer that is alone repeats the lookup with exponential backoff, from lookupBackoffMin to
	// lookupBackoffMax. A peer that knows other members repeats it every lookupInterval.
	lookupBackoffMin = time.Second
	lookupBackoffMax = 4 * time.Second
	lookupInterval   = 30 * time.Second
	// warnAgain is the time between two warnings about the same trouble.
	warnAgain = 5 * time.Minute
)

// askDNS returns the addresses that arrive before ctx ends, sorted. It calls arrived for each one.
func (p *Peer) askDNS(ctx context.Context, arrived func(addr string)) (addrs []string, err error) {
	var mu sync.Mutex
	err = p.deps.Lookup(ctx, func(addr string) {
		mu.Lock()
		defer mu.Unlock()
		addrs = append(addrs, addr)
		arrived(addr)
	})
	slices.Sort(addrs)
	return slices.Compact(addrs), err
}

// These values of updateFromDNS's parameter quick say whether it waits for all answers.
const quickLookup, fullLookup = true, false

// updateFromDNS looks up the members in DNS, and stores the result. If quick is set, it ends soon
// after the first address of another peer has arrived. A lookup that the caller cancels says
// nothing about DNS, so it changes nothing.
func (p *Peer) updateFromDNS(ctx context.Context, quick bool) {
	limited, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	ownAddr := p.self().Addr
	var cutShort *time.Timer
	addrs, err := p.askDNS(limited, func(addr string) {
		if quick && cutShort == nil && addr != ownAddr {
			cutShort = time.AfterFunc(lookupShortTimeout, cancel)
		}
	})
	if cutShort != nil {
		cutShort.Stop()
	}
	if ctx.Err() == nil {
		p.dns.update(addrs, err, p.Members())
		p.resolveDNSContacts(ctx)
	}
}

// refreshDNS runs before membership dials the addresses of seeds and lost members, because DNS may
// have stopped listing them since the last lookup. It ignores a slow or partial answer.
func (p *Peer) refreshDNS(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, lookupShortTimeout)
	defer cancel()
	if addrs, err := p.askDNS(ctx, func(string) {}); err == nil && ctx.Err() == nil {
		p.dns.update(addrs, nil, p.Members())
	}
}

// pollDNS repeats the lookup until the peer closes, because members may get new addresses.
// Membership gets them through seedsInDNS, and dials those that it does not know.
func (p *Peer) pollDNS() {
	var due time.Time // the next lookup; a peer that is alone does not wait for it
	warned := make(map[string]time.Time)
	warn := func(err error, text string) {
		if time.Since(warned[text]) >= warnAgain && p.ctx.Err() == nil {
			warned[text] = time.Now()
			p.log.Warn().Err(err).Str("bootstrap", p.dns.name).Msg(text)
		}
	}
	for wait := lookupBackoffMin; sleep.For(p.ctx, wait) == nil; wait = min(2*wait, lookupBackoffMax) {
		if !p.snapshot().joined {
			continue
		}
		if alone := p.count(isAlive) <= 1; !alone && time.Now().Before(due) { // unlike Alive, this omits suspects
			continue
		}
		due = time.Now().Add(lookupInterval)
		p.updateFromDNS(p.ctx, fullLookup)
		p.notifyNewContacts()
		switch a := p.dns.latest(); {
		case a.err != nil:
			warn(a.err, "DNS lookup failed; retrying")
		case len(a.addrs) == 0 && p.Alive() <= 1:
			warn(nil, "this peer is alone, and "+a.describe(p.dns.name))
		case !p.hasMembership() && p.Alive() <= 1 && len(a.others(p.RPCAddr())) > 0:
			warn(nil, "no peer of this group responds at the DNS addresses; with --profile none, use the --listen port")
		}
		// Before a lone peer counts as the first of its group, it tries to join the listed
		// addresses.
		if err := p.checkIfFirst(p.ctx); err != nil {
			warn(err, "this peer is alone: cannot join a peer found in DNS")
		}
	}
}
