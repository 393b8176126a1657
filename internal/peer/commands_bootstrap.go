package peer

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/fieldmaskpb"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/daemon"
	bootstrapv1 "peerlab.example/peerlab/proto/peerlab/bootstrap/v1"
)

// This file has the console commands "bootstrap ...". They talk to the bootstrap service, which
// keeps a roster for each group: a short list of peers through which newcomers join. A peer that
// has a slot in the roster renews its lease with a background task, the keeper.

func (p *Peer) bootstrapCommands() []app.Spec {
	specs := append(p.rosterSlotCommands(), p.rosterAdminCommands()...)
	if p.deps.Bootstrap == nil {
		err := errors.New("this peer has no bootstrap service; start it with --bootstrap HOST:PORT")
		if p.dns != nil {
			err = fmt.Errorf("this peer finds members in DNS (%s), so it has no bootstrap service and no roster", p.dns.name)
		}
		for i := range specs {
			specs[i].Run = func(context.Context, *app.Env, app.Args) (any, error) { return nil, err }
		}
	}
	return specs
}

// rosterSlotCommands returns the commands for this peer's own slot in the roster.
func (p *Peer) rosterSlotCommands() []app.Spec {
	return []app.Spec{
		{
			Name:    "bootstrap join",
			Summary: "register at the bootstrap service, and get the addresses of some members",
			Detail:  "Retries until the service answers, or until the peer's --bootstrap-timeout. Run \"member create\" first.",
			Run: p.exclusive(func(ctx context.Context, env *app.Env, _ app.Args) (any, error) {
				var err error
				if p.hasMembership() || p.snapshot().joined {
					err = p.bootstrapJoin(ctx, progressTo(env))
				} else {
					err = p.joinContacts(ctx, progressTo(env))
				}
				return rosterTable(p.snapshot().roster), err
			}),
		},
		{
			Name:    "bootstrap leave",
			Summary: "release this peer's slot in the roster",
			Run: p.exclusive(func(ctx context.Context, _ *app.Env, _ app.Args) (any, error) {
				p.mu.Lock()
				k := p.keeper
				p.keeper = nil
				p.mu.Unlock()
				if k == nil {
					return nil, errors.New("bootstrap leave: this peer has not joined the roster")
				}
				k.leave(ctx)
				return nil, nil
			}),
		},
		{
			Name:    "bootstrap refill",
			Summary: "ask for a slot in the roster",
			Detail:  "The service adds this peer if a slot is free. Peers do this automatically when a peer in the roster is gone.",
			Run: p.exclusive(p.rosterCommand(func(ctx context.Context) (rosterAnswer, error) {
				self, err := p.rosterEntry()
				if err != nil {
					return nil, err
				}
				r, err := p.deps.Bootstrap.Refill(ctx, &bootstrapv1.RefillRequest{Group: p.cfg.Group, Candidate: self})
				if err == nil {
					p.startKeeper(self)
				}
				return r, err
			})),
		},
	}
}

func (p *Peer) rosterAdminCommands() []app.Spec {
	return []app.Spec{
		{
			Name: "bootstrap list", Aliases: []string{"bootstrap"}, OldNames: []string{"bootstrappeers"},
			Summary: "show the current roster of the bootstrap service",
			Run: p.rosterCommand(func(ctx context.Context) (rosterAnswer, error) {
				return p.deps.Bootstrap.List(ctx, &bootstrapv1.ListRequest{Group: p.cfg.Group})
			}),
		},
		{
			Name: "bootstrap local", OldNames: []string{"bootstrap locallist", "bootstraplistlocal"},
			Summary: "show the roster as this peer last saw it",
			Run: func(context.Context, *app.Env, app.Args) (any, error) {
				r := p.snapshot().roster
				if r == nil {
					return nil, errors.New("bootstrap local: this peer has not seen a roster yet; run bootstrap join (or init) first")
				}
				return rosterTable(r), nil
			},
		},
		{
			Name:    "bootstrap reset",
			Summary: "remove all peers from the group's roster; its configuration stays",
			Run: p.rosterCommand(func(ctx context.Context) (rosterAnswer, error) {
				return p.deps.Bootstrap.Reset(ctx, &bootstrapv1.ResetRequest{Group: p.cfg.Group})
			}),
		},
		{
			Name:    "bootstrap config",
			Summary: "show or change the configuration of the group's roster",
			Detail: "Peers that start during a partition find each other only if the roster lists one of them.\n" +
				"A larger --max-peers makes that likely.",
			Example: "bootstrap config --max-peers 3",
			Flags: []app.Flag{
				{Name: "max-peers", Kind: app.Int, Summary: "maximum roster size; lowering it removes the newest peers"},
				{Name: "min-refill-candidates", Kind: app.Int, Summary: "how many members compete for a vacant roster slot"},
				{Name: "lease", Kind: app.Duration, Summary: "lease duration of a roster entry"},
			},
			Run: p.bootstrapConfig,
		},
	}
}

// rosterAnswer is the answer to a call that returns the roster.
type rosterAnswer interface{ GetRoster() *bootstrapv1.Roster }

// rosterCommand returns a command that makes a call and shows the roster in the answer.
func (p *Peer) rosterCommand(call func(context.Context) (rosterAnswer, error)) commandFunc {
	return func(ctx context.Context, _ *app.Env, _ app.Args) (any, error) {
		roster, err := p.handleRosterAnswer(call(ctx))
		return rosterTable(roster), err
	}
}

// handleRosterAnswer remembers the roster in an answer, or adds the address of the service to the
// error.
func (p *Peer) handleRosterAnswer(answer rosterAnswer, err error) (*bootstrapv1.Roster, error) {
	if err != nil {
		return nil, fmt.Errorf("bootstrap service %s: %s", p.cfg.BootstrapAddr, daemon.Reason(err))
	}
	p.sawRoster(answer.GetRoster())
	return answer.GetRoster(), nil
}

func (p *Peer) bootstrapConfig(ctx context.Context, _ *app.Env, args app.Args) (any, error) {
	c := &bootstrapv1.Config{
		MaxPeers:            uint32(args.Int("max-peers")),             //nolint:gosec // the service checks the range
		MinRefillCandidates: uint32(args.Int("min-refill-candidates")), //nolint:gosec // as above
		Lease:               durationpb.New(args.Duration("lease")),
	}
	mask := &fieldmaskpb.FieldMask{}
	for _, flag := range []string{"max-peers", "min-refill-candidates", "lease"} {
		if args.Has(flag) {
			mask.Paths = append(mask.Paths, strings.ReplaceAll(flag, "-", "_"))
		}
	}
	var roster *bootstrapv1.Roster
	var err error
	if len(mask.Paths) == 0 {
		roster, err = p.handleRosterAnswer(p.deps.Bootstrap.List(ctx, &bootstrapv1.ListRequest{Group: p.cfg.Group}))
	} else {
		req := &bootstrapv1.UpdateConfigRequest{Group: p.cfg.Group, Config: c, UpdateMask: mask}
		roster, err = p.handleRosterAnswer(p.deps.Bootstrap.UpdateConfig(ctx, req))
	}
	c = roster.GetConfig()
	return app.Record{
		{Name: "max_peers", Value: c.GetMaxPeers()},
		{Name: "min_refill_candidates", Value: c.GetMinRefillCandidates()},
		{Name: "lease", Value: c.GetLease().AsDuration()},
	}, err
}

func rosterTable(r *bootstrapv1.Roster) app.Table {
	t := app.Table{Columns: []string{"name", "address", "joined", "expires", "id"}}
	for _, e := range r.GetPeers() {
		t.Add(e.GetName(), entryAddr(e),
			e.GetJoinedAt().AsTime().Local(), e.GetExpiresAt().AsTime().Local(), e.GetId())
	}
	return t
}
