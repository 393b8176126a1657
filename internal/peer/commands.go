package peer

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/lib/sleep"
)

// Commands returns the commands of the peer and of its applications. It may be called before Start.
func (p *Peer) Commands() []app.Spec {
	specs := slices.Concat(
		[]app.Spec{p.initCommand(), p.statusCommand(), p.metricsCommand()},
		p.bootstrapCommands(),
		[]app.Spec{p.configureCommand()},
		p.requireMembership(p.memberJoinCommands()...),
		p.memberLeaveCommands(),
		p.requireMembership(p.shutdownTransportCommand()),
		p.requireMembership(p.memberListCommands()...),
		[]app.Spec{p.localCommand()},
		p.requireMembership(p.healthCommand()),
		p.requireMembership(p.broadcastCommands()...),
		p.faultCommands(),
	)
	for _, h := range p.apps {
		own := phrase.Each(h.app.Commands(), h.withMembers)
		own = slices.Concat(p.appCommands(h, own), own)
		if h.needsMembership() {
			own = p.requireMembership(own...)
		}
		specs = append(specs, own...)
	}
	for i := range specs {
		specs[i].Example = cmp.Or(specs[i].Example, specs[i].Name)
	}
	return specs
}

// withMembers wraps a command that takes the name of a member, so that its Env has the list of
// members.
func (h *host) withMembers(s app.Spec) app.Spec {
	run := s.Run
	if run != nil && slices.ContainsFunc(s.Params, func(p app.Param) bool { return p.Kind == app.MemberName }) {
		s.Run = func(ctx context.Context, env *app.Env, args app.Args) (any, error) {
			own := *env
			own.Members = h.Members
			return run(ctx, &own, args)
		}
	}
	return s
}

func (p *Peer) initCommand() app.Spec {
	return app.Spec{
		Name: "init", Group: "development", Everyday: true,
		Summary: "join the group and start all applications",
		Detail: "The steps are member create, bootstrap join, member start, member join, and the start of each application.\n" +
			"init skips steps that are done already. When a step fails, init undoes its steps.",
		Example: "init --min-members 2",
		Flags: []app.Flag{
			{Name: "steps", Kind: app.Bool, Summary: "print each step, and the peer's state after it"},
			{Name: "min-members", Kind: app.Int, Summary: "wait for this many live members, including this peer, or time out"},
			{Name: "timeout", Kind: app.Duration, Default: "10s", Summary: "how long to wait for min-members"},
		},
		Run: func(ctx context.Context, env *app.Env, args app.Args) (any, error) {
			if err := p.needsMembership("init --min-members"); err != nil && args.Int("min-members") > 1 {
				return nil, err
			}
			if err := p.Init(ctx, progressTo(env), args.Bool("steps")); err != nil {
				return nil, err
			}
			return nil, p.awaitMembers(ctx, args.Int("min-members"), args.Duration("timeout"))
		},
	}
}

const awaitTick = 20 * time.Millisecond

// awaitMembers waits until the wanted number of members are alive, including this peer.
func (p *Peer) awaitMembers(ctx context.Context, want int, limit time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	for start := time.Now(); p.count(isAlive) < want; {
		if sleep.For(ctx, awaitTick) == nil {
			continue
		}
		hint := ""
		if p.dns != nil {
			hint = "; " + p.dns.latest().describe(p.dns.name)
		} else if p.deps.Bootstrap == nil {
			hint = "; this peer has no bootstrap service, so start it with --bootstrap HOST:PORT"
		}
		return fmt.Errorf("init: %d of %d members are alive after %s%s", p.count(isAlive), want, time.Since(start).Round(awaitTick), hint)
	}
	return nil
}

func isAlive(m app.Member) bool { return m.State == app.Alive }

// appCommands returns "NAME start" and "NAME stop", which every application gets. h runs the
// application, and own are the commands that it defines itself.
func (p *Peer) appCommands(h *host, own []app.Spec) []app.Spec {
	name := h.app.Name()
	// "NAME join" and "NAME leave" are old names, unless the application has such commands itself.
	oldName := func(word string) []string {
		spelling := name + " " + word
		usesSpelling := func(s app.Spec) bool { return slices.Contains(command.Spellings(&s), spelling) }
		if slices.ContainsFunc(own, usesSpelling) {
			return nil
		}
		return []string{spelling}
	}
	return []app.Spec{
		{
			Name: name + " start", OldNames: oldName("join"),
			Summary: "start the " + name + " and announce it to the other members",
			Detail:  "The peer must be in a group (see init). The command is idempotent.",
			Run: p.exclusive(func(ctx context.Context, env *app.Env, _ app.Args) (any, error) {
				err := h.start(ctx, progressTo(env))
				result := app.Record{{Name: "state", Value: name + " started"}}
				if p.hasMembership() {
					members := p.count(func(m app.Member) bool { return m.Live() && m.Runs(name) })
					result = append(result, app.Field{Name: "members", Value: members})
				}
				return result, err
			}),
		},
		{
			Name: name + " stop", OldNames: oldName("leave"),
			Summary: "stop the " + name + "; the peer stays a member",
			Run:     p.exclusive(func(ctx context.Context, _ *app.Env, _ app.Args) (any, error) { return nil, h.halt(ctx) }),
		},
	}
}

// commandFunc is the type of app.Spec.Run. The result is ignored if there is an error.
type commandFunc = func(context.Context, *app.Env, app.Args) (any, error)

func progressTo(env *app.Env) Progress {
	return func(format string, args ...any) { _, _ = fmt.Fprintf(env.Out, format+"\n", args...) }
}

// stateRecord returns the result of a lifecycle command: the peer's state, and then more fields.
func (p *Peer) stateRecord(more ...app.Field) app.Record {
	return append(app.Record{{Name: "state", Value: p.state()}}, more...)
}
