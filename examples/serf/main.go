// Command serf is a lab with hashicorp/serf, which spreads events by gossip. The file transport.go
// sends serf's traffic through peerlab.
package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/hashicorp/memberlist"
	"github.com/hashicorp/serf/serf"

	"peerlab.example/peerlab"
	"peerlab.example/peerlab/app"
)

func main() {
	peerlab.Main(app.New("serf", start, append(
		app.Methods("library", func(g gossip) *serf.Serf { return g.Serf }), // try "help library"
		app.Func("serf members", "show all members and their states", gossip.members),
		app.Func("serf event NAME PAYLOAD", "send an event to all members", gossip.event),
		app.Func("serf query", "show which members answer", gossip.query),
	)...))
}

type gossip struct{ *serf.Serf }

func start(_ context.Context, p app.Peer) (gossip, error) {
	t, err := newTransport(p)
	if err != nil {
		return gossip{}, err
	}
	events := make(chan serf.Event, 64)
	cfg := serf.DefaultConfig()
	cfg.NodeName, cfg.EventCh, cfg.LogOutput = p.Self().Name, events, p.Logger()
	cfg.MemberlistConfig = memberlist.DefaultLocalConfig()
	cfg.MemberlistConfig.Transport, cfg.MemberlistConfig.LogOutput = t, p.Logger()
	s, err := serf.Create(cfg)
	if err != nil {
		return gossip{}, errors.Join(err, t.Shutdown())
	}
	go show(p, s, events)
	var others []string
	for _, m := range p.Members() {
		if !m.Self && m.Live() {
			others = append(others, fmt.Sprintf("%s/%s:%d", m.Name, sameIP, samePort))
		}
	}
	_, _ = s.Join(others, true) // ignore errors: members that have not started yet will join this one
	return gossip{s}, nil
}

func (g gossip) Close() error { return errors.Join(g.Leave(), g.Shutdown()) }

// show prints events and answers queries until serf shuts down.
func show(p app.Peer, s *serf.Serf, events <-chan serf.Event) {
	for {
		select {
		case e := <-events:
			switch e := e.(type) {
			case serf.UserEvent:
				p.Show("serf", fmt.Sprintf("%s: %s", e.Name, e.Payload))
			case serf.MemberEvent:
				for _, m := range e.Members {
					p.Show("serf", fmt.Sprintf("%s %s", e.EventType(), m.Name))
				}
			case *serf.Query:
				_ = e.Respond([]byte(p.Self().Name))
			}
		case <-s.ShutdownCh():
			return
		}
	}
}

func (g gossip) members() string {
	var all []string
	for _, m := range g.Members() {
		all = append(all, m.Name+"="+m.Status.String())
	}
	slices.Sort(all)
	return strings.Join(all, " ")
}

func (g gossip) event(name string, payload []byte) error { return g.UserEvent(name, payload, false) }

func (g gossip) query() (string, error) {
	r, err := g.Query("who", nil, nil)
	if err != nil {
		return "", err
	}
	var names []string
	for answer := range r.ResponseCh() {
		names = append(names, answer.From)
	}
	slices.Sort(names)
	return strings.Join(names, " "), nil
}
