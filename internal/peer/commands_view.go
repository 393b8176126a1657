package peer

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/daemon"
	"peerlab.example/peerlab/internal/lib/phrase"
	bootstrapv1 "peerlab.example/peerlab/proto/peerlab/bootstrap/v1"
)

// This file has the console commands that only show the state of the peer: "member list", "member
// info", "status" and the like.

func (p *Peer) memberListCommands() []app.Spec {
	return []app.Spec{
		{
			Name: "member list", Aliases: []string{"members"}, Everyday: true,
			OldNames: []string{"memberlist members", "memberlist list", "showmemberlist"},
			Summary:  "list the members that this peer knows, oldest first",
			Example:  "member list --state alive",
			Flags: []app.Flag{{
				Name: "state", Kind: app.Enum, Summary: "only members in this state",
				Values: []string{string(app.Alive), string(app.Suspect), string(app.Left), string(app.Lost)},
			}},
			Run: func(_ context.Context, _ *app.Env, args app.Args) (any, error) {
				t := app.Table{Columns: []string{"name", "state", "address", "rpc", "apps", "rtt", "joined"}}
				for _, m := range p.Members() {
					if s := args.String("state"); s == "" || s == string(m.State) {
						t.Add(listedName{m.Name, m.Self}, string(m.State), m.Addr, m.RPCAddr, nonNil(m.Apps), rtt(m), m.JoinedAt)
					}
				}
				return t, nil
			},
		},
		{
			Name: "member count", OldNames: []string{"memberlist count"},
			Summary: "count the members that are alive, including this one",
			Run:     func(context.Context, *app.Env, app.Args) (any, error) { return p.count(isAlive), nil },
		},
		{
			Name: "member info", OldNames: []string{"memberlist info"},
			Summary: "show details of a member, or of this peer",
			Example: "member info bob",
			Params:  []app.Param{{Name: "name", Kind: app.MemberName, Optional: true}},
			Run: func(_ context.Context, _ *app.Env, args app.Args) (any, error) {
				m, err := p.find(cmp.Or(args.String("name"), p.cfg.Name))
				if err != nil {
					return nil, err
				}
				return p.describe(m), nil
			},
		},
	}
}

func (p *Peer) localCommand() app.Spec {
	return app.Spec{
		Name: "member local", OldNames: []string{"memberlist local", "memberlist localnode", "localnode"},
		Summary: "show this peer's state, name and addresses",
		Run: func(context.Context, *app.Env, app.Args) (any, error) {
			self := p.self()
			return p.stateRecord(
				app.Field{Name: "name", Value: self.Name}, app.Field{Name: "group", Value: p.cfg.Group},
				app.Field{Name: "id", Value: self.ID}, app.Field{Name: "gossip", Value: self.Addr},
				app.Field{Name: "rpc", Value: p.RPCAddr()}, app.Field{Name: "apps", Value: nonNil(self.Apps)},
			), nil
		},
	}
}

func (p *Peer) healthCommand() app.Spec {
	return app.Spec{
		Name: "member health", OldNames: []string{"memberlist health", "memberlist healthscore"},
		Summary: "show this peer's gossip health and load",
		Detail:  "SCORE is Lifeguard's local health score: 0 is healthy, and higher values lengthen probe timeouts.",
		Run: func(context.Context, *app.Env, app.Args) (any, error) {
			m, err := p.running("member health")
			if err != nil {
				return nil, err
			}
			stats := m.Stats()
			return app.Record{
				{Name: "score", Value: stats.HealthScore}, {Name: "queued", Value: stats.Queued}, {Name: "dropped", Value: stats.Dropped},
				{Name: "syncs", Value: stats.Syncs}, {Name: "heals", Value: stats.Heals}, {Name: "entries", Value: stats.Entries},
				{Name: "deletions", Value: stats.Tombstones}, {Name: "refused", Value: stats.Refused}, {Name: "strangers", Value: stats.Strangers},
			}, nil
		},
	}
}

func (p *Peer) describe(m app.Member) app.Record {
	r := app.Record{
		{Name: "name", Value: m.Name}, {Name: "id", Value: m.ID}, {Name: "state", Value: string(m.State)},
		{Name: "address", Value: m.Addr}, {Name: "rpc", Value: m.RPCAddr}, {Name: "apps", Value: nonNil(m.Apps)},
		{Name: "joined", Value: m.JoinedAt}, {Name: "rtt", Value: rtt(m)},
	}
	if n := p.snapshot().gossip(); m.Self && n != nil {
		s := n.Stats()
		r = append(r, app.Field{Name: "health_score", Value: s.HealthScore},
			app.Field{Name: "queued_broadcasts", Value: s.Queued}, app.Field{Name: "dropped", Value: s.Dropped})
	}
	return r
}

// listedName is the name of a member in a list. Users see a * behind this peer's own name.
type listedName struct {
	name string
	self bool
}

func (n listedName) String() string {
	if n.self {
		return n.name + " *"
	}
	return n.name
}

// MarshalJSON writes the name without the *.
func (n listedName) MarshalJSON() ([]byte, error) { return json.Marshal(n.name) }

// nonNil returns a slice that is never nil, so that JSON has [] and not null.
func nonNil(names []string) []string { return append([]string{}, names...) }

func rtt(m app.Member) any {
	if m.RTT == 0 {
		return nil
	}
	return m.RTT
}

func (p *Peer) statusCommand() app.Spec {
	return app.Spec{
		Name: "status", Group: "development", Everyday: true,
		Summary: "show the state of this peer and of everything it depends on",
		Run: func(ctx context.Context, _ *app.Env, _ app.Args) (any, error) {
			return app.Record{
				{Name: "name", Value: p.cfg.Name}, {Name: "group", Value: p.cfg.Group}, {Name: "state", Value: p.state()},
				{Name: "members", Value: p.membersStatus()}, {Name: "profile", Value: cmp.Or(p.Tuning().Name(), "own timings; member show lists them")},
				{Name: "bootstrap", Value: p.bootstrapStatus(ctx)},
				{Name: "apps", Value: p.appsStatus()}, {Name: "faults", Value: p.faultsStatus()},
				{Name: "rpc", Value: p.RPCAddr()}, {Name: "gossip", Value: p.self().Addr},
			}, nil
		},
	}
}

// membersStatus counts the members by state, such as "3 alive, 1 lost".
func (p *Peer) membersStatus() string {
	if !p.hasMembership() {
		return "not known with the profile none; bootstrap local shows the first contacts"
	}
	count := map[app.State]int{}
	for _, m := range p.Members() {
		count[m.State]++
	}
	var parts []string
	for _, s := range states {
		if count[s] > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", count[s], s))
		}
	}
	switch {
	case len(parts) == 0:
		return "none; init joins the group"
	case len(parts) == 1 && count[app.Alive] == 1:
		return "1 alive, only this peer"
	}
	return strings.Join(parts, ", ")
}

// bootstrapStatus asks the bootstrap service, because an older answer may no longer be true.
func (p *Peer) bootstrapStatus(ctx context.Context) string {
	if p.dns != nil {
		return p.dns.latest().describe(p.dns.name)
	}
	if p.deps.Bootstrap == nil {
		return "none; to find other peers, start this one with --bootstrap HOST:PORT"
	}
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	if _, err := p.deps.Bootstrap.List(ctx, &bootstrapv1.ListRequest{Group: p.cfg.Group}); err != nil {
		return fmt.Sprintf("%s, not reachable: %s", p.cfg.BootstrapAddr, daemon.Reason(err))
	}
	return p.cfg.BootstrapAddr + ", reachable"
}

func (p *Peer) appsStatus() []string {
	return phrase.Each(p.apps, func(h *host) string {
		if h.isRunning() {
			return h.app.Name() + " running"
		}
		return h.app.Name() + " stopped"
	})
}

func (p *Peer) faultsStatus() string {
	if n := len(p.faults.List()); n > 0 {
		return fmt.Sprintf("%d; fault list shows them", n)
	}
	return "none"
}
