package peer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/membership"
)

// directory is what a peer knows of its group. Normally it is a *membership.Peer, which learns of
// all members by gossip. With the profile "none", the peer runs without membership, and it is a
// *contacts, which knows only a few. A peer creates its directory in the first step of joining
// ("create" below), and drops it when it leaves.
type directory interface {
	Self() app.Member
	// Members returns a slice that all callers share.
	Members() []app.Member
	// Number counts the Members that match.
	Number(match func(app.Member) bool) int
	// Member returns the member with an ID, and false if this peer cannot know where it is.
	Member(id string) (app.Member, bool)
	// Named returns the one of Members with a name.
	Named(name string) (app.Member, bool)
	// SetMeta says which applications run here.
	SetMeta(ctx context.Context, apps []string) error
	Close() error
}

// directory returns the peer's directory, which is empty before create.
func (p *Peer) directory() directory {
	if d := p.snapshot().members; d != nil {
		return d
	}
	return membership.None
}

// gossip returns the directory if it is a membership, or else nil.
func (s groupState) gossip() *membership.Peer {
	m, _ := s.members.(*membership.Peer)
	return m
}

// membership returns the peer's membership, or membership.None if it has none now.
func (p *Peer) membership() *membership.Peer { return cmp.Or(p.snapshot().gossip(), membership.None) }

// Members returns the members that this peer knows, oldest first. There are none before create. All
// callers share the slice and must not change it.
func (p *Peer) Members() []app.Member { return p.directory().Members() }

// AskMembers returns a copy of Members for an application or a service. Without membership, the
// members come from the roster, a list that the bootstrap service keeps. If our copy of that is
// older than one lease, AskMembers has it refreshed in the background, for later calls.
func (p *Peer) AskMembers() []app.Member {
	if s := p.snapshot(); !p.hasMembership() && s.keeper != nil {
		lease := s.roster.GetConfig().GetLease().AsDuration()
		if time.Since(s.seenAt) > lease {
			signal(s.keeper.refresh)
		}
	}
	return slices.Clone(p.Members())
}

// Alive counts the members that are alive or suspected, including this one.
func (p *Peer) Alive() int { return p.count(app.Member.Live) }

// Suspects counts the members that are suspected.
func (p *Peer) Suspects() int {
	return p.count(func(m app.Member) bool { return m.State == app.Suspect })
}

func (p *Peer) count(match func(app.Member) bool) int { return p.directory().Number(match) }

// self returns this peer as a member. Before create, it has only a name.
func (p *Peer) self() app.Member {
	if m := p.snapshot().members; m != nil {
		return m.Self()
	}
	return app.Member{Name: p.cfg.Name, Self: true}
}

// liveMember returns the member with that ID, or an error if it is gone.
func (p *Peer) liveMember(id string) (app.Member, error) {
	m, known := p.directory().Member(id)
	switch {
	case !known:
		return m, fmt.Errorf("%w: its id is unknown", app.ErrGone)
	case !m.Live():
		return m, fmt.Errorf("%w: %s", app.ErrGone, m.State)
	}
	return m, nil
}

// lookup returns the member with this ID or name. It may be gone.
func (p *Peer) lookup(member string) (app.Member, bool) {
	d := p.directory()
	if m, known := d.Member(member); known {
		return m, true
	}
	return d.Named(member)
}

// find returns the member with this ID or name, or an error for users that says why there is none.
func (p *Peer) find(member string) (app.Member, error) {
	if m, known := p.lookup(member); known {
		return m, nil
	}
	names := phrase.Each(p.Members(), func(m app.Member) string { return m.Name })
	switch {
	case len(names) == 0:
		return app.Member{}, errors.New("this peer is not in a group yet; run init first")
	case !p.hasMembership():
		return app.Member{}, fmt.Errorf("with the profile none, this peer does not know where %q is; use its ID, such as %s", member, p.self().ID)
	}
	return app.Member{}, fmt.Errorf("no member is called %q%s", member, phrase.DidYouMean(member, names))
}

// addrOf returns the address of a service at a member, as applications see it. Without membership,
// only an ID says where a member is.
func (p *Peer) addrOf(m app.Member, service string) app.Addr {
	if p.hasMembership() {
		return app.Addr{Member: m.Name, Service: service}
	}
	return app.Addr{Member: m.ID, Service: service}
}

// hasMembership reports whether the peer has membership, or will have it after create.
func (p *Peer) hasMembership() bool { return !p.noMembership.Load() }

// needsMembership returns an error if the peer has the profile none. what is the subject of the message.
func (p *Peer) needsMembership(what string) error {
	if p.hasMembership() {
		return nil
	}
	return fmt.Errorf("%s needs membership, but this peer has the profile none", what)
}

// membersOnly is implemented by an application that cannot work without membership, such as the chat.
// With the profile none, Init does not start it.
type membersOnly interface{ NeedsMembership() }

func (h *host) needsMembership() bool {
	_, needs := h.app.(membersOnly)
	return needs
}

// canRun reports whether the application works with the peer's profile.
func (h *host) canRun() bool { return h.peer.hasMembership() || !h.needsMembership() }

// requireMembership wraps commands, so that they fail while the peer has the profile none.
func (p *Peer) requireMembership(specs ...app.Spec) []app.Spec {
	specs = slices.Clone(specs)
	for i, s := range specs {
		if s.Run == nil {
			continue // command.New reports it
		}
		p.memberCommands = append(p.memberCommands, s.Name)
		name, run := s.Name, s.Run // the closure must not keep the whole spec
		specs[i].Run = func(ctx context.Context, env *app.Env, args app.Args) (any, error) {
			if err := p.needsMembership(name); err != nil {
				return nil, err
			}
			return run(ctx, env, args)
		}
	}
	return specs
}

// MemberCommands returns the names of the Commands that need membership. Call Commands first.
func (p *Peer) MemberCommands() []string { return p.memberCommands }
