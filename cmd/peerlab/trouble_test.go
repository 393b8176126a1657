package main

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"peerlab.example/peerlab"
	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/chat"
	"peerlab.example/peerlab/internal/testkit/notes"
)

// troubled runs peerlab with the applications trouble and notes in addition to the chat.
func troubled() {
	peerlab.Main(func() app.App { return chat.New() }, func() app.App { return &trouble{} }, func() app.App { return notes.New() })
}

// trouble is an application that misbehaves on purpose.
type trouble struct {
	peer     app.Peer
	farewell *app.Member // gets a message from Stop
}

// Name implements app.App.
func (*trouble) Name() string { return "trouble" }

// Start implements app.App.
func (a *trouble) Start(_ context.Context, p app.Peer) error {
	a.peer = p
	return nil
}

// Stop implements app.App.
func (a *trouble) Stop(context.Context) error {
	if a.farewell == nil {
		return nil
	}
	return a.peer.Post(*a.farewell, []byte("bye"), func(error) { panic("it was too late") })
}

// Commands implements app.App.
func (a *trouble) Commands() []app.Spec {
	answers := 0
	fixed := map[string]*atomic.Int64{"k1": {}, "k2": {}, "k3": {}}
	return []app.Spec{
		app.Func("trouble where WHO", "show a member's address", func(m app.Member) app.Addr { return app.Addr{Member: m.Name, Service: "x"} }),
		app.Func("trouble upset WHO", "make a member panic in Receive", func(ctx context.Context, m app.Member) error {
			return a.peer.Send(ctx, m, []byte("upset"))
		}),
		app.Func("trouble farewell WHO", "panic in a callback during the shutdown", func(m app.Member) { a.farewell = &m }),
		app.Func("trouble fetch KEY", "read one of three keys, or panic", func(key string) int64 { return fixed[key].Load() }),
		app.Func("trouble keep KEY VALUE", "write one of three keys, or panic", func(key string, n int64) { fixed[key].Store(n) }),
		{
			Name: "trouble panic", Summary: "panic", Example: "trouble panic",
			Run: func(context.Context, *app.Env, app.Args) (any, error) { panic("it was no mistake") },
		},
		{
			Name: "trouble crash", Summary: "panic where nobody can recover", Example: "trouble crash",
			Run: func(context.Context, *app.Env, app.Args) (any, error) {
				go panic("it was meant")
				select {}
			},
		},
		{
			Name: "trouble hang", Summary: "do nothing until it is interrupted", Example: "trouble hang",
			Run: func(ctx context.Context, env *app.Env, _ app.Args) (any, error) {
				_, _ = fmt.Fprintln(env.Out, "hanging")
				<-ctx.Done()
				return nil, context.Cause(ctx)
			},
		},
		{
			Name: "trouble slow", Summary: "take 70 ms, and hang after a number of answers", Example: "trouble slow 3",
			Params: []app.Param{{Name: "answers", Kind: app.Int}},
			Run: func(ctx context.Context, _ *app.Env, args app.Args) (any, error) {
				if answers++; answers > args.Int("answers") {
					<-ctx.Done()
				}
				time.Sleep(70 * time.Millisecond) //nolint:forbidigo // virtual time
				return "no", nil
			},
		},
		{
			Name: "trouble stuck", Summary: "hang, whoever interrupts it", Example: "trouble stuck",
			Run: func(_ context.Context, env *app.Env, _ app.Args) (any, error) {
				_, _ = fmt.Fprintln(env.Out, "stuck")
				select {}
			},
		},
		{
			Name: "trouble cblock", Summary: "take a word, and hang when one is to be offered", Example: "trouble cblock word",
			Params: []app.Param{{Name: "word", Kind: app.Word, Complete: func() []app.Suggestion { select {} }}},
			Run: func(_ context.Context, _ *app.Env, args app.Args) (any, error) {
				return "took " + args.String("word"), nil
			},
		},
		{
			Name: "trouble tell", Summary: "send lines to everybody else, 200 a second", Example: "trouble tell 400",
			Params: []app.Param{{Name: "lines", Kind: app.Int}},
			Run: func(ctx context.Context, _ *app.Env, args app.Args) (any, error) {
				return nil, a.tell(ctx, args.Int("lines"))
			},
		},
	}
}

func (a *trouble) tell(ctx context.Context, lines int) error {
	tick := time.NewTicker(5 * time.Millisecond)
	defer tick.Stop()
	for i := range lines {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
		for _, m := range a.peer.Members() {
			if m.Self || m.State != app.Alive {
				continue
			}
			if err := a.peer.Send(ctx, m, fmt.Appendf(nil, "line %03d of %d \x1b[31mred\a", i+1, lines)); err != nil {
				return err
			}
		}
	}
	return nil
}

// Receive implements app.Receiver.
func (a *trouble) Receive(from app.Member, payload []byte) {
	if string(payload) == "upset" {
		panic("upset by " + from.Name)
	}
	a.peer.Show("lines", fmt.Sprintf("[%s] %s", from.Name, payload))
}
