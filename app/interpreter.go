package app

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"time"
)

// Interpreter runs the Go code of a command, from one start of an application to its stop.
// Package eval implements it. Its methods may run concurrently.
type Interpreter interface {
	// Run is like Spec.Run.
	Run(ctx context.Context, env *Env, code string) (any, error)
	// Complete is like Param.CompleteCode.
	Complete(code string) (offers []Suggestion, start int)
}

// Interpreted completes a command for [New] whose only parameter is [Code]. After each start, open
// gets the context, the peer and the value of the application. Without code, the command starts a
// mode in which each line is code.
func Interpreted[T any](spec Spec, open func(context.Context, Peer, T) Interpreter) Spec {
	needs := reflect.TypeFor[T]()
	spec.fn = &commandFunc{err: fmt.Errorf("it works only in an app.New that starts a %s", needs)}
	spec.opener = &interpreterOpener{needs, func(ctx context.Context, peer Peer, value reflect.Value) Interpreter {
		own, _ := reflect.TypeAssert[T](value.Convert(needs)) // fails only for a nil interface
		return open(ctx, peer, own)
	}}
	return spec
}

type interpreterOpener struct {
	needs reflect.Type
	open  func(context.Context, Peer, reflect.Value) Interpreter
}

// openInterpreters opens an Interpreter for each command that Interpreted has made.
func (i *instance) openInterpreters(commands []Spec) {
	i.interpreters = map[string]Interpreter{}
	for _, c := range commands {
		if c.opener != nil {
			i.interpreters[c.Name] = c.opener.open(i.tasks.Context(), i.peer, i.value)
		}
	}
}

// withInterpreter connects a command to the interpreter of the running instance.
func (m *managed) withInterpreter(spec Spec) Spec {
	spec.Params = slices.Clone(spec.Params)
	param := &spec.Params[0]
	param.CompleteCode = func(code string) ([]Suggestion, int) {
		i := m.enter()
		if i == nil {
			return nil, 0
		}
		defer i.calls.Done()
		return i.interpreters[spec.Name].Complete(code)
	}
	spec.Run = func(ctx context.Context, env *Env, args Args) (any, error) {
		i := m.enter()
		if i == nil {
			return nil, NoEffect(ErrNotStarted)
		}
		defer i.calls.Done()
		switch {
		case args.Has(param.Name):
			i.ranCode.Store(true)
			return i.interpreters[spec.Name].Run(ctx, env, args.String(param.Name))
		case env.Talk == nil:
			return nil, NoEffect(errors.New("the code is missing; write: " + spec.Example))
		}
		env.Talk(spec.Name)
		return nil, nil
	}
	return spec
}

// closeGrace is how long Stop still waits for Close when its context is done, if typed code has run.
const closeGrace = 3 * time.Second

// closeOrAbandon is like close, but fails soon after ctx is done if typed code has run. That may have
// left a transaction open, for which Close would wait forever.
func (i *instance) closeOrAbandon(ctx context.Context) error {
	if !i.ranCode.Load() {
		return i.close(ctx)
	}
	outcome := make(chan func() error, 1)
	go func() { // ends with Close
		defer func() {
			if p := recover(); p != nil {
				outcome <- func() error { panic(p) } // in Stop, where the peer recovers
			}
		}()
		err := i.close(ctx)
		outcome <- func() error { return err }
	}()
	select {
	case result := <-outcome:
		return result()
	case <-ctx.Done():
	}
	select {
	case result := <-outcome:
		return result()
	case <-time.After(closeGrace):
		return fmt.Errorf("wait for Close: %w; if eval has begun a transaction, end it first", context.Cause(ctx))
	}
}
