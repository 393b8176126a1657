package interp

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/lib/sleep"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

// fakeState is what the rules of tests look at in a fake peer.
type fakeState struct {
	calls atomic.Int64 // of the command ticking

	mu    sync.Mutex
	role  string        // guarded by mu
	delay time.Duration // guarded by mu; how long the command role takes
	asked int           // guarded by mu; how often it has run
	// moving returns the role of the moment, if it is not nil. It is guarded by mu.
	moving func() string
}

func (s *fakeState) set(role string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.role, s.moving = role, nil
}

// move makes the role change with the time. The arguments are FORM PERIOD [LAG [BATCH]]. The number of periods
// so far replaces the N in FORM, and the form "token" leads in every other period. The peer has each number LAG
// late, and catches up only once in BATCH.
func (s *fakeState) move(args []string) (err error) {
	var d [3]time.Duration
	for i, arg := range args[1:] {
		if d[i], err = time.ParseDuration(arg); err != nil {
			return err
		}
	}
	period, lag, batch := d[0], d[1], d[2]
	began := time.Now().Truncate(time.Hour).Add(-time.Minute)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.moving = func() string {
		n := (time.Since(began).Truncate(batch) - lag) / period
		if args[0] == "token" {
			return pick(n%2 == 0, "leader", "x")
		}
		return strings.ReplaceAll(args[0], "N", fmt.Sprint(int64(n)))
	}
	return nil
}

// dawdle sets the delay. The arguments are DELAY [AFTER].
func (s *fakeState) dawdle(args []string) error {
	delay, err := time.ParseDuration(args[0])
	set := func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.delay = delay
	}
	if len(args) == 1 || err != nil {
		set()
		return err
	}
	after, err := time.ParseDuration(args[1])
	time.AfterFunc(after, set)
	return err
}

// get returns the role and the delay. A peer with the role "flicker" leads in 9 of 10 answers.
func (s *fakeState) get() (role string, delay time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.moving != nil {
		return s.moving(), s.delay
	}
	if s.asked++; s.role == "flicker" && s.asked%10 != 0 {
		return "leader", s.delay
	}
	return s.role, s.delay
}

// stateSpecs returns the commands that change and show a fakeState, and that log events.
func stateSpecs(p *fakePeer) []app.Spec {
	spec := func(name string, run func(context.Context, *app.Env, []string) (any, error)) app.Spec {
		return app.Spec{
			Name: name, Summary: "for tests", Example: name,
			Params: []app.Param{{Name: "text", Kind: app.Text, Repeated: true, Optional: true}},
			Run: func(ctx context.Context, env *app.Env, a app.Args) (any, error) {
				return run(ctx, env, a.All("text"))
			},
		}
	}
	role := func(ctx context.Context, _ *app.Env, _ []string) (any, error) {
		role, delay := p.state.get()
		if err := sleep.For(ctx, delay); err != nil {
			return nil, err
		}
		return role, nil
	}
	return []app.Spec{
		spec("role", role),
		spec("status", func(context.Context, *app.Env, []string) (any, error) {
			role, _ := p.state.get()
			return map[string]string{"role": role, "name": p.name}, nil
		}),
		spec("ticking", func(ctx context.Context, env *app.Env, _ []string) (any, error) { // no two answers are equal
			role, err := role(ctx, env, nil)
			call := p.state.calls.Add(1)
			switch {
			case role == "shaky" && call%5 == 0:
				err = errFake
			case role == "jerky" && call%5 == 0:
				time.Sleep(300 * time.Millisecond)
			}
			return map[string]any{"role": role, "call": call}, err
		}),
		spec("fussy", func(context.Context, *app.Env, []string) (any, error) {
			role, _ := p.state.get()
			return role, pick(role == "broken", errFake, nil)
		}),
		spec("agree", func(ctx context.Context, env *app.Env, _ []string) (any, error) {
			role, err := role(ctx, env, nil)
			if err != nil {
				return nil, err
			}
			_, err = fmt.Fprintln(env.Out, role)
			return nil, err
		}),
		spec("become", func(_ context.Context, _ *app.Env, args []string) (any, error) { // ROLE [AFTER]
			if len(args) == 1 {
				p.state.set(args[0])
				return nil, nil
			}
			after, err := time.ParseDuration(args[1])
			time.AfterFunc(after, func() { p.state.set(args[0]) })
			return nil, err
		}),
		spec("move", func(_ context.Context, _ *app.Env, args []string) (any, error) { return nil, p.state.move(args) }),
		spec("dawdle", func(_ context.Context, _ *app.Env, args []string) (any, error) {
			return nil, p.state.dawdle(args)
		}),
		spec("emit", func(_ context.Context, _ *app.Env, args []string) (any, error) { // KIND FIELD=VALUE…
			e := &eventv1.Custom{App: "test", Kind: args[0], Fields: map[string]string{}}
			for _, arg := range args[1:] {
				name, value, _ := strings.Cut(arg, "=")
				e.Fields[name] = value
			}
			p.log.Emit(&eventv1.Event{What: &eventv1.Event_Custom{Custom: e}})
			return nil, nil
		}),
	}
}
