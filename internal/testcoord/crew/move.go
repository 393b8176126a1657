package crew

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strconv"

	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/record"
)

// This file moves peers to other addresses, as happens when a container is rescheduled. A peer gets
// either a fresh address, or one that another peer had before. Each peer has its own series of
// fresh addresses, numbered by rounds.

// addressState has the present and past addresses of a peer. Crew.moving guards it, except for
// arriving, which Crew.mu guards.
type addressState struct {
	address       Address
	round         int       // of its latest fresh address
	pastAddresses []Address // where it has run, the latest last
	arriving      bool      // whether it is about to start at its address
}

// claimAddress adds the address of a starting peer to its past addresses, and keeps other peers
// from taking it.
func (c *Crew) claimAddress(p *peer) {
	c.moving.Lock()
	defer c.moving.Unlock()
	p.pastAddresses = append(slices.DeleteFunc(p.pastAddresses, func(a Address) bool { return a == p.address }), p.address)
	c.reserveAddress(p)
}

// reserveAddress makes the peer's address count as in use until its next start.
func (c *Crew) reserveAddress(p *peer) {
	c.mu.Lock()
	defer c.mu.Unlock()
	p.arriving = true
}

// Move restarts peers at other addresses: fresh ones if to is "", and otherwise former addresses of
// the peer named to.
func (c *Crew) Move(ctx context.Context, names []string, to string) error {
	return c.restart(ctx, names, func() error {
		for _, name := range names {
			found, err := c.Relocate(name, to)
			if err != nil {
				return err
			}
			if !found {
				return fmt.Errorf("%s has not released an address for %s to take over; first write: lab stop %[1]s, or lab move %[1]s",
					to, name)
			}
		}
		return nil
	})
}

// Relocate gives a peer that is down another address for its next start. If to is "", it gets a
// fresh address. Otherwise, it takes over the latest address of the peer named to that is not in
// use. If a peer that is down holds this address, that peer gets a fresh one. If no such address
// exists, found is false and nothing changes.
func (c *Crew) Relocate(name, to string) (found bool, err error) {
	c.moving.Lock()
	defer c.moving.Unlock()
	p := c.peer(name)
	if to == "" {
		defer c.reserveAddress(p)
		return true, c.moveToFresh(p)
	}
	former := c.peer(to)
	if former == nil { // a variable has named it
		return false, fmt.Errorf("move %s: unknown peer %q", name, to)
	}
	for _, a := range slices.Backward(former.pastAddresses) {
		holder, inUse := c.addressHolder(a)
		if !inUse && holder != p {
			return true, c.inherit(p, a, holder, to)
		}
	}
	return false, nil
}

// inherit moves p to an address that the peer formerName once had. The current holder of the
// address, if there is one, gets a fresh address.
func (c *Crew) inherit(p *peer, a Address, holder *peer, formerName string) error {
	defer c.reserveAddress(p)
	if holder != nil {
		if err := c.moveToFresh(holder); err != nil {
			return err
		}
	}
	return c.moveTo(p, a, ", which "+formerName+" had")
}

// addressHolder returns the peer that has an address, or nil. inUse is set if it runs there, is
// about to, or has yet to start for the first time.
func (c *Crew) addressHolder(a Address) (_ *peer, inUse bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, p := range c.peers {
		if p.address == a {
			return p, p.arriving || p.instance == nil || !isClosed(p.instance.ended)
		}
	}
	return nil, false
}

// moveToFresh gives a peer the next unused address of its own series. As each peer has its own
// series, the moves of other peers do not affect which address it gets.
func (c *Crew) moveToFresh(p *peer) error {
	for range Rounds {
		p.round = (p.round + 1) % Rounds
		a := Address{p.Name, p.round}
		if holder, _ := c.addressHolder(a); holder == nil {
			return c.moveTo(p, a, "")
		}
	}
	return fmt.Errorf("move %s: other peers have taken over all %d of its addresses", p.Name, Rounds)
}

// moveTo moves the machine of a peer, and records that with a remark.
func (c *Crew) moveTo(p *peer, a Address, remark string) error {
	from := p.machine.Addresses()
	oldAliases := c.Aliases(p.Name)
	if err := p.machine.Move(a); err != nil {
		return fmt.Errorf("move %s: %w", p.Name, err)
	}
	p.address = a
	at := p.machine.Addresses()
	place := at.Host
	if at.Host == from.Host { // the machines differ only in their ports
		place = net.JoinHostPort(at.Host, strconv.Itoa(at.Port))
	}
	// Aliases are the addresses by which others know a peer. p keeps its old ones, but any alias
	// that points to the new place no longer belongs to the peer that had it before.
	pointsHere := func(alias string) bool { return alias == place || alias == at.Gossip || network.HostOf(alias) == place }
	c.mu.Lock()
	defer c.mu.Unlock()
	p.moves++ // its router moves with it
	aliases := slices.Concat(p.aliases, oldAliases)
	slices.Sort(aliases)
	p.aliases = slices.Compact(aliases)
	// Remember the place that p leaves.
	old := []string{from.Host}
	if at.Host == from.Host {
		old = []string{net.JoinHostPort(from.Host, strconv.Itoa(from.Port)), from.Gossip}
	}
	emptyOrCurrent := func(alias string) bool { return alias == "" || pointsHere(alias) }
	p.formerHosts = slices.DeleteFunc(append(p.formerHosts, old...), emptyOrCurrent)
	for _, other := range c.peers {
		other.aliases = slices.DeleteFunc(other.aliases, pointsHere)
	}
	c.addInstantFault(p, event.Move, "to "+place+remark)
	c.vacated[from.Host] = fmt.Sprintf(`"move %s to %s" at %s`, p.Name, place, record.Seconds(c.Now()))
	return nil
}
