package peer

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/membership"
)

// This file has the console commands "member ...", which take a peer through its life cycle step by
// step: configure, create, start, join, and leave or shutdown. Commands that are wrapped in
// p.exclusive run one at a time. The roster is the bootstrap service's short list of members.

func (p *Peer) configureCommand() app.Spec {
	return app.Spec{
		Name: "member configure", OldNames: []string{"memberlist configure"},
		Summary: "show or change the gossip profile and individual timings",
		Detail: "A setting is FIELD=VALUE, such as probe-interval=200ms, and changes one timing of the profile.\n" +
			"memberlist's own names work too: ProbeInterval 200ms. Before member create, BindPort 7946 sets the gossip port.\n" +
			"Profiles: lan and wan as in memberlist; local for one machine; fast detects a crash in about 1.5 s, for tests.\n" +
			"With \"none\", the peer runs applications without membership.\n" +
			"While membership runs, you can change only these:\n  " +
			strings.Join(membership.LiveFields(), ", ") + ".\n" +
			"To change the others, run \"member leave\", \"member configure\" and \"init\".",
		Example: "member configure --profile fast probe-interval=300ms",
		Params: []app.Param{{
			Name: "setting", Kind: app.Word, Optional: true, Repeated: true, Complete: tuningFields,
		}},
		Flags: []app.Flag{{Name: "profile", Kind: app.Enum, Values: membership.Profiles(), Summary: "start from this profile"}},
		Run:   p.memberConfigure,
	}
}

func (p *Peer) memberJoinCommands() []app.Spec {
	return []app.Spec{
		{
			Name: "member create", OldNames: []string{"memberlist create"},
			Summary: "open the gossip port",
			Run: p.exclusive(func(ctx context.Context, env *app.Env, _ app.Args) (any, error) {
				err := p.create(ctx, progressTo(env))
				return p.stateRecord(app.Field{Name: "gossip", Value: p.self().Addr}), err
			}),
		},
		{
			Name: "member start", OldNames: []string{"memberlist start"},
			Summary: "start membership on the port from \"member create\"",
			Run: p.exclusive(func(ctx context.Context, env *app.Env, _ app.Args) (any, error) {
				err := p.start(ctx, progressTo(env))
				return p.stateRecord(app.Field{Name: "gossip", Value: p.self().Addr}, app.Field{Name: "alive", Value: p.Alive()}), err
			}),
		},
		{
			Name: "member join", OldNames: []string{"memberlist join"},
			Summary: "join the members in the roster, or at these gossip addresses",
			Example: "member join 127.0.0.1:7946",
			Params:  []app.Param{{Name: "addr", Kind: app.HostPort, Optional: true, Repeated: true}},
			Run:     p.exclusive(p.memberJoin),
		},
		{
			Name: "member update", OldNames: []string{"memberlist update"},
			Summary: "announce this peer's address and applications again",
			Detail: "The peer announces changes by itself. With WAIT, such as 2s, the command waits until gossip has sent the\n" +
				"announcement, and fails if that takes longer.",
			Params: []app.Param{{Name: "wait", Kind: app.Duration, Optional: true}},
			Run:    p.exclusive(p.memberUpdate),
		},
	}
}

func (p *Peer) memberLeaveCommands() []app.Spec {
	return []app.Spec{
		{
			Name: "member leave", OldNames: []string{"memberlist leave"},
			Summary: "stop the applications and leave the group; \"init\" rejoins",
			Detail: "If another step is running, such as an init that waits for the bootstrap service, it is canceled. If there is no time\n" +
				"to tell every member, the command says so. The others may then report this peer as lost.",
			Example: "member leave --timeout 2s",
			Params:  []app.Param{{Name: "limit", Kind: app.Duration, Optional: true}},
			Flags: []app.Flag{{
				Name: "timeout", Kind: app.Duration, Default: leaveTimeout.String(), Summary: "timeout for the whole command; same as LIMIT",
			}},
			Run: p.memberLeave,
		},
		{
			Name: "member shutdown", OldNames: []string{"memberlist shutdown", "member delete", "memberlist delete"},
			Summary: "stop the applications and leave the group without notice, as in a crash; \"init\" rejoins",
			Detail: "If another step is running, it is canceled. This peer forgets its members and the replicated data. The others report\n" +
				"it as lost. It keeps its slot in the roster until the lease expires.",
			Run: p.memberShutdown,
		},
	}
}

func (p *Peer) shutdownTransportCommand() app.Spec {
	return app.Spec{
		Name: "member shutdown-transport", OldNames: []string{"memberlist shutdown-transport", "memberlist shutdowntransport"},
		Summary: "close only the gossip sockets, to see how this peer and the others react",
		Detail:  "Membership keeps running but receives nothing. To recover, run \"member leave\" or \"member shutdown\", then \"init\".",
		Run:     p.exclusive(p.memberShutdownTransport),
	}
}

func (p *Peer) memberJoin(ctx context.Context, env *app.Env, args app.Args) (any, error) {
	if _, err := p.reachable("member join"); err != nil {
		return nil, err
	}
	var err error
	if addrs := args.All("addr"); len(addrs) > 0 {
		if p.dns != nil {
			p.dns.setManual(addrs)
		}
		err = p.join(ctx, progressTo(env), addrs)
	} else {
		err = p.joinRoster(ctx, progressTo(env))
	}
	return p.stateRecord(app.Field{Name: "alive", Value: p.Alive()}), err
}

func (p *Peer) memberUpdate(ctx context.Context, _ *app.Env, args app.Args) (any, error) {
	m, err := p.reachable("member update")
	if err != nil {
		return nil, err
	}
	if err := errors.Join(p.announce(ctx), m.Announce(args.Duration("wait"))); err != nil {
		return nil, fmt.Errorf("member update: %w", err)
	}
	self := m.Self()
	return p.stateRecord(app.Field{Name: "rpc", Value: self.RPCAddr}, app.Field{Name: "apps", Value: nonNil(self.Apps)}), nil
}

func (p *Peer) memberLeave(ctx context.Context, _ *app.Env, args app.Args) (any, error) {
	limit := args.Duration("timeout")
	if args.Has("limit") {
		limit = args.Duration("limit")
	}
	ctx, cancel := context.WithTimeoutCause(ctx, limit, fmt.Errorf("member leave gave up after %v", limit))
	defer cancel()
	return p.leaveOrShutdown(ctx, "member leave", leaveGracefully)
}

func (p *Peer) memberShutdown(ctx context.Context, _ *app.Env, _ app.Args) (any, error) {
	ctx, cancel := context.WithTimeout(ctx, leaveTimeout)
	defer cancel()
	return p.leaveOrShutdown(ctx, "member shutdown", leaveSilently)
}

// leaveOrShutdown implements "member leave" (graceful) and "member shutdown". It fails if the peer
// is in no group, unless it has just interrupted an init.
func (p *Peer) leaveOrShutdown(ctx context.Context, command string, graceful bool) (any, error) {
	membersBefore := p.snapshot().members
	// This interrupts a running step, such as init, and waits for it to end.
	ctx, release, err := p.beginStep(ctx, leavingStep)
	if err != nil {
		return nil, err
	}
	defer release()
	leaveStatus := "not needed: this peer had not joined the group"
	if p.snapshot().members != nil {
		leaveStatus, err = p.leave(ctx, graceful)
	} else if membersBefore == nil {
		err = fmt.Errorf("%s: this peer is not in a group yet; run member create (or init) first", command)
	}
	return p.stateRecord(app.Field{Name: "goodbye", Value: leaveStatus}), err
}

func (p *Peer) memberShutdownTransport(context.Context, *app.Env, app.Args) (any, error) {
	m, err := p.reachable("member shutdown-transport")
	if err != nil {
		return nil, err
	}
	err = m.ShutdownTransport()
	return p.stateRecord(), err
}

func tuningFields() []app.Suggestion {
	t, _ := membership.Profile("lan") // fails only for unknown profiles
	return phrase.Each(t.Fields(), func(f membership.Setting) app.Suggestion {
		return app.Suggestion{Text: f.Name + "=", Description: "such as " + f.Value()}
	})
}
