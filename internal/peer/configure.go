package peer

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"regexp"
	"strconv"
	"strings"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/membership"
)

// This file changes the settings of membership, the gossip protocol, while the peer runs. A profile
// is a named set of timings, such as lan or fast. The profile "none" turns membership off.

// Tuning returns the timings of the running membership, or of the next one.
func (p *Peer) Tuning() membership.Tuning { return p.config().Tuning }

// Gossip is the host:port on which membership listens after the next member create.
func (p *Peer) Gossip() string { return p.config().Gossip }

// config returns the configuration, whose timings and gossip address can change.
func (p *Peer) config() Config {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.cfg
}

// Configure changes the timings of membership. After an error, nothing has changed. Some fields
// cannot change while membership runs. They keep their values, and Configure returns
// their names. It does not wait for a running life-cycle step such as init.
func (p *Peer) Configure(t membership.Tuning) (needsRestart []string, err error) {
	if err := t.Validate(); err != nil {
		return nil, err
	}
	p.tuneMu.Lock()
	defer p.tuneMu.Unlock()
	s := p.snapshot()
	if s.members != nil && t.Off != p.Tuning().Off {
		return nil, fmt.Errorf("a change to or from the profile none %s", restartHint)
	}
	if m := s.gossip(); m != nil {
		if needsRestart, err = m.Retune(t); err != nil {
			return nil, err
		}
		t = m.Tuning()
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.cfg.Tuning = t
	p.noMembership.Store(t.Off)
	return needsRestart, nil
}

// Started reports whether membership runs, so that some of its timings cannot change.
func (p *Peer) Started() bool { return p.snapshot().started }

// restartHint says how to change a field that cannot change while membership runs.
const restartHint = "needs restart: member leave, member configure, init"

// SetGossip changes the gossip address. This fails while membership listens on another address.
func (p *Peer) SetGossip(addr string) error {
	p.tuneMu.Lock()
	defer p.tuneMu.Unlock()
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.members != nil && addr != p.cfg.Gossip {
		return fmt.Errorf("the gossip address: %s", restartHint)
	}
	changed := p.cfg
	changed.Gossip = addr
	if err := changed.checkAddresses(p.deps.Security); err != nil {
		return err
	}
	p.cfg.Gossip = addr // write only this field, because the others are read without p.mu
	return nil
}

// memberConfigure changes the fields that can change now, and fails if others need a restart.
func (p *Peer) memberConfigure(_ context.Context, _ *app.Env, args app.Args) (any, error) {
	t, gossip := p.Tuning(), p.Gossip()
	if args.Has("profile") {
		t, _ = membership.Profile(args.String("profile")) // the flag accepts only known profiles
	}
	if err := applySettings(args.All("setting"), &t, &gossip); err != nil {
		return nil, err
	}
	if err := p.SetGossip(gossip); err != nil {
		return nil, fmt.Errorf("member configure: %w", err)
	}
	later, err := p.Configure(t)
	if err != nil {
		return nil, err
	}
	if len(later) > 0 {
		return nil, fmt.Errorf("member configure: %s: %s; all other changes are in effect now", strings.Join(later, ", "), restartHint)
	}
	r := p.stateRecord(app.Field{Name: "gossip", Value: gossip})
	for _, f := range t.Fields() {
		r = append(r, app.Field{Name: f.Name, Value: f.Value()})
	}
	return r, nil
}

// applySettings changes fields of t, and the port of gossip. A setting is FIELD=VALUE, or FIELD
// VALUE in two words. memberlist's field names work too, such as ProbeInterval. If the result is not
// valid, applySettings returns an error.
func applySettings(words []string, t *membership.Tuning, gossip *string) (err error) {
	for ; len(words) > 0 && err == nil; words = words[1:] {
		field, value, ok := strings.Cut(words[0], "=")
		if !ok {
			if len(words) == 1 {
				return fmt.Errorf("setting %q is not FIELD=VALUE, such as probe-interval=200ms", field)
			}
			words = words[1:]
			value = words[0]
		}
		field = strings.ToLower(camelCaseBoundary.ReplaceAllString(field, "$1-$2"))
		if field == "bind-port" {
			*gossip, err = withPort(*gossip, value)
		} else {
			err = t.Set(field, value)
		}
	}
	return cmp.Or(err, t.Validate())
}

// camelCaseBoundary matches the start of a new word in a name like ProbeInterval.
var camelCaseBoundary = regexp.MustCompile(`([a-z])([A-Z])`)

func withPort(addr, port string) (string, error) {
	if _, err := strconv.ParseUint(port, 10, 16); err != nil {
		return "", fmt.Errorf("BindPort %q is not a port: use a number from 0 (any free port) to 65535", port)
	}
	host, _, err := net.SplitHostPort(addr)
	return net.JoinHostPort(host, port), err
}
