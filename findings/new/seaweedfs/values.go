package main

import (
	"context"
	"encoding/json"
	"errors"
	"sync"
	"time"

	"github.com/seaweedfs/raft"

	"peerlab.example/peerlab/app"
)

// values is the state that the peers agree on. It implements raft.StateMachine.
type values struct {
	mu sync.Mutex
	m  map[string]string // guarded by mu
}

func (v *values) Save() ([]byte, error) {
	v.mu.Lock()
	defer v.mu.Unlock()
	return json.Marshal(v.m)
}

func (v *values) Recovery(b []byte) error {
	v.mu.Lock()
	defer v.mu.Unlock()
	clear(v.m)
	return json.Unmarshal(b, &v.m)
}

// change is an entry of the log. It sets a key, or only reads it if Value is empty.
type change struct{ Key, Value string }

func (*change) CommandName() string { return "change" }

func (c *change) Apply(ctx raft.Context) (any, error) {
	v := ctx.Server().Context().(*values)
	v.mu.Lock()
	defer v.mu.Unlock()
	if c.Value != "" {
		v.m[c.Key] = c.Value
	}
	return v.m[c.Key], nil
}

// do adds changes to the log, all at once, and waits until the peers have agreed on them. It
// returns the result of the last one.
func do(ctx context.Context, s raft.Server, changes ...*change) (value any, err error) {
	type result struct {
		value any
		err   error
	}
	ctx, cancel := context.WithTimeout(ctx, 20*time.Second) // a leader that is cut off never answers
	defer cancel()
	results := make(chan result, len(changes))
	for _, c := range changes {
		go func() {
			value, err := s.Do(c)
			results <- result{value, err}
		}()
	}
	for range changes {
		select {
		case r := <-results:
			value, err = r.value, errors.Join(err, r.err)
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
	return value, err
}

func (k *kv) Commands() []app.Spec {
	key, value := app.Param{Name: "key", Kind: app.Word}, app.Param{Name: "value", Kind: app.Word}
	command := func(name, example, summary string, run func(context.Context, raft.Server, app.Args) (any, error), params ...app.Param) app.Spec {
		return app.Spec{Name: name, Summary: summary, Example: example, Params: params, Run: func(ctx context.Context, _ *app.Env, a app.Args) (any, error) {
			if s := k.running.Load(); s != nil {
				return run(ctx, s.raft, a)
			}
			return nil, app.ErrNotStarted
		}}
	}
	return []app.Spec{
		command("kv leader", "kv leader", "show the leader", func(_ context.Context, s raft.Server, _ app.Args) (any, error) {
			if s.Leader() == "" {
				return nil, errors.New("there is no leader")
			}
			return s.Leader(), nil
		}),
		command("kv set", "kv set colour blue", "set a key, at the leader", func(ctx context.Context, s raft.Server, a app.Args) (any, error) {
			return do(ctx, s, &change{a.String("key"), a.String("value")})
		}, key, value),
		command("kv get", "kv get colour", "show the value of a key, at the leader", func(ctx context.Context, s raft.Server, a app.Args) (any, error) {
			return do(ctx, s, &change{Key: a.String("key")})
		}, key),
		command("kv fill", "kv fill 250", "add entries to the log, at the leader", func(ctx context.Context, s raft.Server, a app.Args) (any, error) {
			changes := make([]*change, a.Int("count"))
			for i := range changes {
				changes[i] = &change{"letter", "x"}
			}
			return do(ctx, s, changes...)
		}, app.Param{Name: "count", Kind: app.Int}),
	}
}
