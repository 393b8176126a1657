// Member is peerlab's own program with a probe. With the arguments "service NAME GROUP BOOTSTRAP
// COORDINATOR", it is a service.
package main

import (
	"context"
	"log"
	"os"
	"os/signal"
	"sync/atomic"
	"syscall"

	"peerlab.example/peerlab"
	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/integration/matrix/testdata/probe"
	"peerlab.example/peerlab/peer"
)

func main() {
	if len(os.Args) != 6 || os.Args[1] != "service" {
		peerlab.Main(func() app.App { return &application{} })
	}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	config := peer.Config{Name: os.Args[2], Group: os.Args[3], Bootstrap: os.Args[4], Coordinator: os.Args[5]}
	p, err := peer.Start(ctx, config, &application{})
	if err != nil {
		log.Fatal(err)
	}
	defer p.Close()
	select {
	case <-ctx.Done():
	case <-p.Done():
	}
}

type application struct {
	probe atomic.Pointer[probe.Probe]
	echo  func(context.Context, app.Member, string) (string, error) // set before probe
}

func (*application) Name() string               { return "probe" }
func (*application) Stop(context.Context) error { return nil }
func (*application) Receive(app.Member, []byte) {}

func (a *application) Start(_ context.Context, p app.Peer) error {
	dir, err := p.Dir()
	if err != nil {
		dir = os.DevNull // every write fails
	}
	a.echo = app.Remote(p, "echo", func(_ context.Context, _ app.Member, text string) (string, error) { return text, nil })
	a.probe.Store(&probe.Probe{
		Dir:    dir,
		Now:    p.Clock().Now,
		Colour: app.Getenv(p, "COLOUR"),
		Tell: func(ctx context.Context, text string) error {
			logger := p.Logger()
			logger.Warn().Msg("telling bob")
			for _, m := range p.Members() {
				if m.Name == "bob" && m.Live() {
					return p.Send(ctx, m, []byte(text))
				}
			}
			return app.ErrGone
		},
	})
	return nil
}

func (a *application) Commands() []app.Spec {
	return []app.Spec{{
		Name: "call", Summary: "send a request to the probe", Example: "call tell",
		Params: []app.Param{{Name: "request", Kind: app.Word}},
		Run: func(ctx context.Context, _ *app.Env, args app.Args) (any, error) {
			if p := a.probe.Load(); p != nil {
				return p.Call(ctx, args.String("request"))
			}
			return nil, app.ErrNotStarted
		},
	}, {
		Name: "echo-at", Summary: "call a member with app.Remote", Example: "echo-at bob",
		Params: []app.Param{{Name: "member", Kind: app.Word}},
		Run: func(ctx context.Context, _ *app.Env, args app.Args) (any, error) {
			if a.probe.Load() == nil {
				return nil, app.ErrNotStarted
			}
			return a.echo(ctx, app.Member{Name: args.String("member")}, "hello")
		},
	}}
}
