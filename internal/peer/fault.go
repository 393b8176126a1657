package peer

import (
	"cmp"
	"context"
	"net"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	lru "github.com/hashicorp/golang-lru"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/network"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

// This file connects a peer to the faults that are injected into its own sockets. A fault rule
// names peers, as in "partition alice | bob", while sockets know only addresses.

// maxBookAddrs is how many addresses a peer remembers. The 5,000 members of the largest group have
// two addresses each.
const maxBookAddrs = 1 << 14

// addressBook maps addresses to the names of members, because faults name members but apply to
// addresses. An address keeps its name when the member is gone, until another member is seen there.
// So a partition still applies to a member that membership has forgotten.
type addressBook struct {
	bootstrap map[string]bool
	byAddr    *lru.Cache // of addressOwner
	recordMu  sync.Mutex // held by record
}

type addressOwner struct {
	name string
	seen bool // membership saw the member alive here; otherwise the name may be out of date
}

func newAddressBook(bootstrapAddr string) *addressBook {
	book := &addressBook{bootstrap: make(map[string]bool)}
	book.byAddr, _ = lru.New(maxBookAddrs) // fails only for sizes below 1
	for _, addr := range strings.Split(bootstrapAddr, ",") {
		if u, err := url.Parse(addr); err == nil && u.Host != "" {
			defaultPorts := map[string]string{"http": "80", "https": "443"}
			port := cmp.Or(u.Port(), defaultPorts[u.Scheme])
			addr = net.JoinHostPort(u.Hostname(), port)
		}
		book.bootstrap[addr] = true
	}
	return book
}

// name returns the member at an address, or "".
func (book *addressBook) name(addr string) string {
	if book.bootstrap[addr] {
		return network.Bootstrap
	}
	at, _ := book.byAddr.Get(addr)
	known, _ := at.(addressOwner)
	return known.name
}

// These values of record's parameter seen say how the peer knows that a member is at an address.
const seenAlive, onlyHeardOf = true, false

// record stores which member is at an address. If seen is false, it does not replace a member that
// was seen there.
func (book *addressBook) record(name, addr string, seen bool) {
	book.recordMu.Lock()
	defer book.recordMu.Unlock()
	at, _ := book.byAddr.Peek(addr)
	if known, _ := at.(addressOwner); seen || !known.seen {
		book.byAddr.Add(addr, addressOwner{name, seen})
	}
}

// recordMember records both addresses of a member, which may be gone.
func (book *addressBook) recordMember(m app.Member) {
	book.record(m.Name, m.Addr, m.Live())
	book.record(m.Name, m.RPCAddr, m.Live())
}

// SkewClock sets how far this peer's clock is ahead of the true time. It changes the times of its
// data and events, and the start time that it announces when it joins. It does not change timers.
func (p *Peer) SkewClock(d time.Duration) {
	p.clock.Skew(d)
	p.deps.Events.Skew(d)
}

// SetLinks applies the normal latencies and bandwidths of a test run's network to the peer's
// sockets. It returns the addresses of this process's other TCP listeners, which bypass them.
func (p *Peer) SetLinks(links network.Links) (unaffected []string) {
	p.faults.SetLinks(links)
	return p.faults.Strangers()
}

func (p *Peer) onFault(r network.Fault, active bool) {
	p.deps.Events.Emit(&eventv1.Event{What: &eventv1.Event_Fault{Fault: event.NetworkFault(r, active)}})
	p.log.Info().Str("rule", r.String()).Bool("active", active).Msg("fault")
	// The rule selects kinds of messages, such as call:NAME. From now on, log which kinds are
	// really sent, so that a misspelled one is noticed.
	if len(r.MessageKinds()) > 0 {
		p.sent.logTo(p.deps.Events)
	}
}

// warnAboutFault says why a new fault may not do what the user expects: a name is unknown, or
// another member relays gossip across the partition.
func (p *Peer) warnAboutFault(r network.Fault, say Progress) {
	for _, name := range slices.Concat(r.Groups...) {
		knowsMembers := p.hasMembership() && p.snapshot().joined
		namesOneMember := name != network.Others && name != network.Bootstrap && !network.IsRange(name)
		if !knowsMembers || !namesOneMember {
			continue
		}
		if _, err := p.find(name); err != nil {
			say("note: %v", err)
		}
	}
	var cutOff, relay string
	for _, m := range p.Members() {
		switch {
		case m.Self || !m.Live():
		case r.Crosses(p.Name(), m.Name) || r.Crosses(m.Name, p.Name()):
			cutOff = m.Name
		default:
			relay = m.Name
		}
	}
	blocksGossip := p.hasMembership() && r.Kind.Blocks() && r.On(network.Packets)
	if blocksGossip && cutOff != "" && relay != "" {
		say("note: %s may still pass on news between %s and %s, so neither looks lost; to cut off %[3]s, run at every peer: fault %s %[3]s | *",
			relay, p.Name(), cutOff, r.Kind)
	}
}

// connectBeforeFault prepares a one-way partition. It connects to the members whose traffic to this
// peer will be blocked. A handshake needs both directions, so without these connections, the
// partition would block messages in the open direction too.
func (p *Peer) connectBeforeFault(ctx context.Context, r network.Fault) {
	if !r.OneWay || !r.Kind.Blocks() {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	var connecting sync.WaitGroup
	for _, m := range p.Members() {
		blocked := m.Live() && !m.Self && r.Crosses(m.Name, p.Name())
		for _, h := range p.apps {
			if blocked && m.Runs(h.app.Name()) && h.isRunning() {
				connecting.Go(func() { h.preconnect(ctx, m) })
			}
		}
	}
	connecting.Wait()
}
