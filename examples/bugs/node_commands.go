package main

import (
	"context"
	"errors"
	"time"

	"peerlab.example/peerlab/app"
)

// Commands returns the command that all programs have. Older suites use it instead of "env".
func (n *node[M]) Commands() []app.Spec {
	return []app.Spec{{
		Name: n.name + " run", Summary: "run the program or its fixed twin", Example: n.name + " run buggy",
		Params: []app.Param{{Name: "twin", Kind: app.Enum, Values: []string{"buggy", "fixed"}}},
		Run: func(_ context.Context, _ *app.Env, args app.Args) (any, error) {
			n.lock()
			defer n.unlock()
			switch {
			case n.peer == nil:
				return nil, app.ErrNotStarted
			case n.conn != nil:
				return nil, errors.New("the program runs already")
			}
			n.fixed = args.String("twin") == "fixed"
			n.save("fixed", n.fixed)
			return nil, n.run()
		},
	}}
}

// reader returns a command that shows something. Its errors have no effect.
func (n *node[M]) reader(name, summary string, read func() (string, error)) app.Spec {
	return n.command(name, summary, func(app.Args) (any, error) {
		result, err := read()
		return result, app.NoEffect(err)
	})
}

// writer returns a command that takes a value.
func (n *node[M]) writer(name, summary string, write func(value string) error) app.Spec {
	spec := n.command(name, summary, func(args app.Args) (any, error) { return nil, write(args.String("value")) })
	spec.Params, spec.Example = []app.Param{{Name: "value", Kind: app.Word}}, spec.Name+" blue"
	return spec
}

// command returns a command that holds the lock, and only works while the protocol runs.
func (n *node[M]) command(name, summary string, run func(app.Args) (any, error)) app.Spec {
	return app.Spec{
		Name: n.name + " " + name, Summary: summary,
		Run: func(_ context.Context, _ *app.Env, args app.Args) (any, error) {
			n.lock()
			defer n.unlock()
			if n.conn == nil {
				return nil, app.NoEffect(app.ErrNotStarted)
			}
			result, err := run(args)
			if n.life.Err() != nil { // a save may have failed
				return nil, errors.New("the program has stopped")
			}
			return result, err
		},
	}
}

// await lets a command wait until messages make a condition true, for at most a second. The
// protocol continues meanwhile.
func (n *node[M]) await(condition func() bool) error {
	timeout := time.After(time.Second)
	for !condition() {
		received := n.received
		n.unlock()
		select {
		case <-received:
			n.lock()
		case <-timeout:
			n.lock()
			return errors.New("other peers did not answer within 1s")
		}
	}
	return nil
}
