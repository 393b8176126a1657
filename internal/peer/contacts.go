package peer

import (
	"cmp"
	"context"
	"hash/maphash"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/bootstrap"
	bootstrapv1 "peerlab.example/peerlab/proto/peerlab/bootstrap/v1"
)

// contacts is the list of known peers for a peer that runs without membership (gossip). It takes
// the place of membership.Peer behind the interface directory. The contacts usually come from the
// roster, the short list of peers that the bootstrap service keeps.
//
// The ID of such a peer is name@ip:port, so an ID is all that is needed to reach it. There is no
// failure detector and no gossip, so each peer counts as alive, and as running the same
// applications as this one.
type contacts struct {
	addrBook *addressBook
	seed     maphash.Seed

	mu      sync.Mutex
	self    app.Member   // guarded by mu
	members []app.Member // guarded by mu; the peers of the roster, and self; replaced, never changed
	// noted is a small hash table of the IDs that Member has already validated and recorded. It
	// saves time, because Member is called twice for each packet. The hash of the address selects
	// the slot, which holds the hash of the ID. So a new name at an address replaces the old one.
	noted [64]uint64 // guarded by mu
}

func newContacts(name, addr string, joinedAt time.Time, addrBook *addressBook) *contacts {
	self := app.Member{ID: name + "@" + addr, Name: name, RPCAddr: addr, State: app.Alive, JoinedAt: joinedAt, Self: true}
	return &contacts{addrBook: addrBook, seed: maphash.MakeSeed(), self: self, members: []app.Member{self}}
}

// parseID returns the name and the address in an ID. IDs come from other peers, so they may be any
// text.
func parseID(id string) (name, addr string, ok bool) {
	at := strings.LastIndexByte(id, '@') // names may contain an @
	if at < 0 {
		return "", "", false
	}
	name, addr = id[:at], id[at+1:]
	parsed, err := netip.ParseAddrPort(addr)
	return name, addr, err == nil && parsed.Addr().Zone() == "" && checkName(name) == nil
}

func (c *contacts) Self() app.Member {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.self
}

func (c *contacts) Members() []app.Member {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.members
}

// Number counts the members that match.
func (c *contacts) Number(match func(app.Member) bool) (n int) {
	for _, m := range c.Members() {
		if match(m) {
			n++
		}
	}
	return n
}

// Member returns the member that an ID describes. It also records the name and address in the
// address book, so that injected faults, which name peers, apply to everything sent there.
func (c *contacts) Member(id string) (app.Member, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if id == c.self.ID {
		return c.self, true
	}
	at := strings.LastIndexByte(id, '@') // names may contain an @
	if at < 0 {
		return app.Member{}, false
	}
	name, addr := id[:at], id[at+1:]
	slot := maphash.String(c.seed, addr) % uint64(len(c.noted))
	idHash := maphash.String(c.seed, id)
	if c.noted[slot] != idHash {
		if _, _, ok := parseID(id); !ok {
			return app.Member{}, false
		}
		c.addrBook.record(name, addr, seenAlive)
		c.noted[slot] = idHash
	}
	return app.Member{ID: id, Name: name, RPCAddr: addr, State: app.Alive, Apps: c.self.Apps}, true
}

func (c *contacts) Named(name string) (app.Member, bool) {
	for _, m := range c.Members() {
		if m.Name == name {
			return m, true
		}
	}
	return app.Member{}, false
}

func (c *contacts) SetMeta(_ context.Context, apps []string) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.self.Apps, c.members = apps, slices.Clone(c.members)
	for i := range c.members {
		c.members[i].Apps = apps
	}
	return nil
}

func (*contacts) Close() error { return nil }

// replace sets the contacts, sorted oldest first. They come from DNS or from the previous start,
// and last until setFromRoster gets a roster.
func (c *contacts) replace(others []app.Member) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.members = append(slices.DeleteFunc(others, func(m app.Member) bool { return m.Self }), c.self)
	slices.SortFunc(c.members, func(a, b app.Member) int { return cmp.Or(a.JoinedAt.Compare(b.JoinedAt), cmp.Compare(a.ID, b.ID)) })
	c.members = slices.CompactFunc(c.members, func(a, b app.Member) bool { return a.ID == b.ID })
}

// setFromRoster makes the peers of a roster the members, in the order in which they arrived. Only
// one peer finds itself first, even if many start at once, or their clocks differ. An
// application can rely on that to single out one member. If the roster lacks this peer, it comes
// last.
func (c *contacts) setFromRoster(r *bootstrapv1.Roster) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.members = nil
	listed := false
	for _, e := range r.GetPeers() {
		switch {
		case idOf(e) == c.self.ID:
			c.members, listed = append(c.members, c.self), true
		case e.GetProtocol() == bootstrap.DirectProtocol && e.GetName() != c.self.Name:
			// This is a peer without membership, and not our own old entry.
			c.members = append(c.members, app.Member{
				ID: idOf(e), Name: e.GetName(), RPCAddr: entryAddr(e), State: app.Alive, JoinedAt: startedAt(e), Apps: c.self.Apps,
			})
		}
	}
	if !listed {
		c.members = append(c.members, c.self)
	}
}

// idOf returns the ID of the peer without membership that has this roster entry.
func idOf(e *bootstrapv1.Peer) string { return e.GetName() + "@" + entryAddr(e) }
