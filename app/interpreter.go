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
	// Run runs the code and returns the result of the command. It returns when ctx is done.
	Run(ctx context.Context, env *Env, code string) (any, error)
	// Complete gets the code before the cursor, and offers completions. An offer replaces the text
	// from the offset start on.
	Complete(code string) (offers []Suggestion, start int)
}

// Interpreted makes a command for [New] that passes Go code to an [Interpreter]. The only parameter
// of spec must have the kind [Code]. Each time the application starts, open creates the Interpreter
// from the application's context, peer and value. If the user gives no code, the command switches
// the prompt to a mode in which each line is code.
func Interpreted[T any](spec Spec, open func(context.Context, Peer, T) Interpreter) Spec {
	needs := reflect.TypeFor[T]()
	// New removes this error if it starts a value of the right type.
	spec.fn = &commandFunc{err: fmt.Errorf("it works only in an app.New that starts a %s", needs)}
	spec.opener = &interpreterOpener{needs, func(ctx context.Context, peer Peer, value reflect.Value) Interpreter {
		own, _ := reflect.TypeAssert[T](value.Convert(needs)) // fails only for a nil interface
		return open(ctx, peer, own)
	}}
	return spec
}

// interpreterOpener creates the Interpreter of a command. needs is the type of the application's
// value that open expects.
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

// withInterpreter returns spec with functions that run and complete code in the interpreter of the
// running application. Each holds the application with enter, so that Stop waits for it.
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

// closeGrace is how much longer Stop waits for the application's Close after Stop's context is
// done. It applies only if a user has run code in an interpreter.
const closeGrace = 3 * time.Second

// closeOrAbandon calls the Close method of the application's value. If a user has run code in an
// interpreter, it stops waiting closeGrace after ctx is done. That code may have left a transaction
// open, for which Close would wait forever.
func (i *instance) closeOrAbandon(ctx context.Context) error {
	if !i.ranCode.Load() {
		return i.close(ctx)
	}
	// The channel carries a function, so that a panic of Close can be repeated in this goroutine.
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
