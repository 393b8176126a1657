package bootstrap

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	bootstrapv1 "peerlab.example/peerlab/proto/peerlab/bootstrap/v1"
)

// A roster is the short list of peers through which newcomers join a group. It is sorted by join
// time, oldest first. Each entry has a lease, which its peer must renew. This file has the rules:
// pure functions, such as Join and Leave, that compute the next roster.
//
// The rules return a new roster with the next revision, or the same pointer if nothing
// changes. They never modify a roster, because others may be reading it. Each rule except Reset
// drops entries whose lease has ended.

// DefaultConfig returns the configuration of a group that nobody configured.
func DefaultConfig() *bootstrapv1.Config {
	return &bootstrapv1.Config{MaxPeers: 2, MinRefillCandidates: 2, Lease: durationpb.New(30 * time.Second)}
}

// DirectProtocol is the protocol in the entry of a peer that runs no membership (gossip) protocol.
// Such an entry has the address of the peer's gRPC server, instead of a gossip address.
const DirectProtocol = "peerlab"

// directMaxPeers is the default of max_peers for a group whose first peer uses DirectProtocol. Such
// peers have no failure detector, so the entry of a dead one stays until its lease ends. Under
// churn, a roster of only two entries would often have no live peer.
const directMaxPeers = 10

// Join adds p if there is room. A peer with a known ID gets a new lease, and its protocol and
// labels are replaced. If two entries have the same address, the newer one stays. If joined_at is
// missing or in the future, it becomes now.
//
// If the roster is full of other addresses, Join does not add p, even if joined_at makes p the
// oldest peer. This prevents an attacker from replacing the entries with false addresses.
func Join(r *bootstrapv1.Roster, p *bootstrapv1.Peer, now time.Time) *bootstrapv1.Roster {
	cfg, peers := configOf(r), unexpired(r, now)
	if r.GetConfig() == nil && p.GetProtocol() == DirectProtocol {
		cfg.MaxPeers = directMaxPeers
	}
	expires := now.Add(cfg.GetLease().AsDuration())
	if i := indexID(peers, p.GetId()); i >= 0 {
		old := peers[i]
		peers[i] = newEntry(p, old.GetJoinedAt().AsTime(), expires)
		peers[i].Name, peers[i].Host, peers[i].Port = old.GetName(), old.GetHost(), old.GetPort()
		return nextRoster(r, cfg, peers)
	}
	joined := now
	if t := p.GetJoinedAt(); t != nil && t.AsTime().Before(now) {
		joined = t.AsTime()
	} else if t == nil && p.GetProtocol() == DirectProtocol && len(peers) > 0 {
		// The new peer must sort last, even if the previous one joined at the same time. Otherwise
		// each of the two could get a roster in which it is the first peer of the group.
		if last := peers[len(peers)-1].GetJoinedAt().AsTime(); !now.After(last) {
			joined = last.Add(time.Nanosecond)
		}
	}
	e := newEntry(p, joined, expires)
	sameAddr := slices.IndexFunc(peers, func(p *bootstrapv1.Peer) bool {
		return p.GetHost() == e.GetHost() && p.GetPort() == e.GetPort()
	})
	switch {
	// An older entry has the same address, so the new one replaces it.
	case sameAddr >= 0 && bySeniority(peers[sameAddr], e) < 0:
		peers = slices.Delete(peers, sameAddr, sameAddr+1)
	// A newer entry has the same address, or the roster is full, so p is not added.
	case sameAddr >= 0 || len(peers) >= int(cfg.GetMaxPeers()):
		return nextRoster(r, cfg, peers)
	}
	i, _ := slices.BinarySearchFunc(peers, e, bySeniority)
	return nextRoster(r, cfg, slices.Insert(peers, i, e))
}

// Renew gives the entry with that ID a new lease.
func Renew(r *bootstrapv1.Roster, id string, now time.Time) *bootstrapv1.Roster {
	cfg, peers := configOf(r), unexpired(r, now)
	if i := indexID(peers, id); i >= 0 {
		peers[i] = newEntry(peers[i], peers[i].GetJoinedAt().AsTime(), now.Add(cfg.GetLease().AsDuration()))
	}
	return nextRoster(r, cfg, peers)
}

// Leave removes the entry with that ID, if there is one.
func Leave(r *bootstrapv1.Roster, id string, now time.Time) *bootstrapv1.Roster {
	others := slices.DeleteFunc(unexpired(r, now), func(p *bootstrapv1.Peer) bool { return p.GetId() == id })
	return nextRoster(r, configOf(r), others)
}

// Reset removes all entries and keeps the configuration.
func Reset(r *bootstrapv1.Roster) *bootstrapv1.Roster {
	return nextRoster(r, configOf(r), nil)
}

// UpdateConfig copies the fields of set that are not zero. A lower max_peers drops the newest
// entries. A new lease applies to an entry from its next Join or Renew.
func UpdateConfig(r *bootstrapv1.Roster, set *bootstrapv1.Config, now time.Time) *bootstrapv1.Roster {
	old := configOf(r)
	cfg := &bootstrapv1.Config{
		MaxPeers:            cmp.Or(set.GetMaxPeers(), old.GetMaxPeers()),
		MinRefillCandidates: cmp.Or(set.GetMinRefillCandidates(), old.GetMinRefillCandidates()),
		Lease:               durationpb.New(cmp.Or(set.GetLease().AsDuration(), old.GetLease().AsDuration())),
	}
	peers := unexpired(r, now)
	return nextRoster(r, cfg, peers[:min(len(peers), int(cfg.GetMaxPeers()))])
}

// Expire drops the entries whose lease has ended.
func Expire(r *bootstrapv1.Roster, now time.Time) *bootstrapv1.Roster {
	return nextRoster(r, configOf(r), unexpired(r, now))
}

// extendLeasesAfterOutage keeps expired entries until one lease after the service came up, because
// their peers could not renew them while it was down. Otherwise a newcomer would find an empty
// roster, and start a new group.
func extendLeasesAfterOutage(r *bootstrapv1.Roster, up, now time.Time) *bootstrapv1.Roster {
	grace := up.Add(configOf(r).GetLease().AsDuration())
	if !now.Before(grace) {
		return r
	}
	peers := slices.Clone(r.GetPeers())
	for i, p := range peers {
		if joined := p.GetJoinedAt().AsTime(); joined.Before(up) && !p.GetExpiresAt().AsTime().After(now) {
			peers[i] = newEntry(p, joined, grace)
		}
	}
	return nextRoster(r, configOf(r), peers)
}

// Held reports whether the roster has an entry with that ID.
func Held(r *bootstrapv1.Roster, id string) bool { return indexID(r.GetPeers(), id) >= 0 }

// nextRoster returns the roster that follows r, or r itself if nothing changes.
func nextRoster(r *bootstrapv1.Roster, cfg *bootstrapv1.Config, peers []*bootstrapv1.Peer) *bootstrapv1.Roster {
	same := func(a, b *bootstrapv1.Peer) bool { return proto.Equal(a, b) }
	if slices.EqualFunc(r.GetPeers(), peers, same) && proto.Equal(configOf(r), cfg) {
		return r
	}
	return &bootstrapv1.Roster{
		Group:    r.GetGroup(),
		Revision: r.GetRevision() + 1,
		Config:   cfg,
		Peers:    peers,
		Count:    uint32(len(peers)), //nolint:gosec // at most 1000
	}
}

func configOf(r *bootstrapv1.Roster) *bootstrapv1.Config {
	if c := r.GetConfig(); c != nil {
		return c
	}
	return DefaultConfig()
}

// unexpired returns the entries whose lease has not ended, in a new slice.
func unexpired(r *bootstrapv1.Roster, now time.Time) []*bootstrapv1.Peer {
	return slices.DeleteFunc(slices.Clone(r.GetPeers()), func(p *bootstrapv1.Peer) bool {
		return !p.GetExpiresAt().AsTime().After(now)
	})
}

// countExpired counts the entries whose lease has expired.
func countExpired(r *bootstrapv1.Roster, now time.Time) int {
	return len(r.GetPeers()) - len(unexpired(r, now))
}

// newEntry copies the fields that a roster keeps, and drops unknown fields of the sender.
func newEntry(p *bootstrapv1.Peer, joined, expires time.Time) *bootstrapv1.Peer {
	return &bootstrapv1.Peer{
		Id:        p.GetId(),
		Name:      p.GetName(),
		Host:      p.GetHost(),
		Port:      p.GetPort(),
		Protocol:  p.GetProtocol(),
		JoinedAt:  timestamppb.New(joined),
		ExpiresAt: timestamppb.New(expires),
		Labels:    maps.Clone(p.GetLabels()),
	}
}

// bySeniority orders the oldest peer first, and peers of the same age by ID.
func bySeniority(a, b *bootstrapv1.Peer) int {
	return cmp.Or(
		a.GetJoinedAt().AsTime().Compare(b.GetJoinedAt().AsTime()),
		cmp.Compare(a.GetId(), b.GetId()),
	)
}

func indexID(peers []*bootstrapv1.Peer, id string) int {
	return slices.IndexFunc(peers, func(p *bootstrapv1.Peer) bool { return p.GetId() == id })
}
