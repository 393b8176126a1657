package app

import (
	"context"
	"errors"
	"fmt"
	"io"
	"reflect"
	"slices"
	"sync"
	"sync/atomic"

	"peerlab.example/peerlab/internal/lib/tasks"
	"peerlab.example/peerlab/internal/valuetext"
)

// New returns the constructor of an application, for peerlab.Main and package labtest.
//
// start is called each time the application starts at a peer. Its context is cancelled when the
// application stops. Commands that [Func] or [Methods] has made can take the value that start
// returns. They may run concurrently. While the application is stopped, all commands return
// [ErrNotStarted].
//
// Stopping cancels the contexts, waits for running commands and the functions of [Every] and [Remote],
// and calls the value's method Close, if it has one. Close must stop the value's own goroutines.
//
// T may implement [Receiver], [Observer], [Watcher], [Meter], [Ruler], [Modeler], [Registrar] and
// [MessageLogger]. Metrics, Rules, Model and Register are called on a zero value before the start, so
// T must then be a concrete type. Register is called again on each value that starts.
// Counters (metrics named *_total) must begin at 0 in each start: the peer adds the earlier counts.
func New[T any](name string, start func(ctx context.Context, peer Peer) (T, error), commands ...Spec) func() App {
	valueType := reflect.TypeFor[T]()
	startValue := func(ctx context.Context, peer Peer) (reflect.Value, error) {
		value, err := start(ctx, peer)
		return reflect.ValueOf(&value).Elem(), err
	}
	commands = WithoutReplacedMethods(commands)
	funcs := map[string]bool{}
	for i, c := range commands {
		funcs[c.Name] = c.fn != nil
		// A Func or an interpreter may need the application's value. Spec.Err reports that as an
		// error while fn is set. So clear fn if a T can be that value; Run still works.
		funcNeedsValue := c.fn != nil && c.fn.err == nil && c.fn.receiver != nil
		fitsFunc := funcNeedsValue && valueType.AssignableTo(c.fn.receiver)
		fitsInterpreter := c.opener != nil && valueType.AssignableTo(c.opener.needs)
		if fitsFunc || fitsInterpreter {
			commands[i].fn = nil
		}
	}
	return func() App {
		m := &managed{name: name, valueType: valueType, start: startValue, commands: commands, funcs: funcs}
		return withOptionalInterfaces(m)
	}
}

// managed is the App that New returns. It adapts a start function and the value that it returns to
// the interface App, and creates a new instance for each start.
type managed struct {
	name      string
	valueType reflect.Type
	start     func(context.Context, Peer) (reflect.Value, error)
	commands  []Spec
	funcs     map[string]bool // the commands that Func or Methods has made

	mu      sync.Mutex
	current *instance // guarded by mu; nil while the application is stopped
	// measured is the instance whose metrics are reported. Unlike current, it stays set during
	// Stop, until its last counters have moved to pastCounters. It is guarded by mu.
	measured     *instance
	pastCounters []Sample // guarded by mu; the counters of the values that have stopped
}

// instance is an application from one Start to its Stop.
type instance struct {
	value    reflect.Value
	services services // the value's gRPC services
	tasks    *tasks.Group
	// calls counts the running commands, for which Stop waits.
	calls sync.WaitGroup
	peer  Peer

	interpreters map[string]Interpreter // for commands that run code, such as eval; by command
	// ranCode is set once a user has run code in one of the interpreters.
	ranCode atomic.Bool
}

func (m *managed) Name() string { return m.name }

// Package tells the peer which goroutines to show if the application does not stop.
func (m *managed) Package() string { return valuetext.WithoutPointers(m.valueType).PkgPath() }

func (m *managed) Start(ctx context.Context, peer Peer) error {
	// Methods with a pointer receiver, such as Close, would silently never be called on a plain
	// value.
	if reflect.PointerTo(m.valueType).NumMethod() > m.valueType.NumMethod() {
		return fmt.Errorf("start returns a %s, which lacks the methods of *%[1]s; return a pointer", m.valueType)
	}
	group := tasks.New(ctx)
	// ctx cancels the application only while it starts. Afterwards, only Stop does.
	detach := context.AfterFunc(ctx, group.Cancel)
	value, err := m.start(group.Context(), peer)
	inTime := detach()
	if err != nil {
		_ = group.Stop(ctx) // err says more
		return err
	}
	i := &instance{value: value, services: servicesOf(value.Interface()), tasks: group, peer: peer}
	if !inTime {
		return errors.Join(context.Cause(ctx), group.Stop(ctx), i.close(ctx))
	}
	i.openInterpreters(m.commands)
	m.swap(i)
	return nil
}

func (m *managed) Stop(ctx context.Context) error {
	i := m.swap(nil)
	if i == nil {
		return nil
	}
	if err := i.tasks.Stop(ctx); err != nil {
		return errors.Join(err, i.closeOrAbandon(ctx))
	}
	idle := make(chan struct{})
	go func() { // ends with the last command
		i.calls.Wait()
		close(idle)
	}()
	select {
	case <-idle:
		m.keepCounters(i.measure())
		return i.closeOrAbandon(ctx)
	case <-ctx.Done():
		return errors.Join(fmt.Errorf("wait for running commands: %w", context.Cause(ctx)), i.closeOrAbandon(ctx))
	}
}

func (i *instance) close(ctx context.Context) error {
	switch value := i.value.Interface().(type) {
	case io.Closer:
		return value.Close()
	case interface{ Close(context.Context) error }:
		return value.Close(ctx)
	case interface{ Close() }:
		value.Close()
	}
	return nil
}

// swap sets the running instance, and returns the one before it. next is nil for a stop.
func (m *managed) swap(next *instance) (previous *instance) {
	m.mu.Lock()
	defer m.mu.Unlock()
	previous, m.current = m.current, next
	if next != nil {
		m.measured = next
	}
	return previous
}

// enter returns the running instance, or nil if the application is stopped. The caller must call
// calls.Done on the instance when it has finished, because Stop waits for that.
func (m *managed) enter() *instance {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.current != nil {
		m.current.calls.Add(1)
	}
	return m.current
}

// Commands wraps each command, so that it runs only while the application does, finds the
// application's value in its context, and is cancelled by Stop.
func (m *managed) Commands() []Spec {
	specs := slices.Clone(m.commands)
	for n := range specs {
		if specs[n].opener != nil {
			specs[n] = m.withInterpreter(specs[n])
		}
		run := specs[n].Run
		if run == nil {
			continue // the peer reports it
		}
		specs[n].Run = func(ctx context.Context, env *Env, args Args) (any, error) {
			i := m.enter()
			if i == nil {
				return nil, NoEffect(ErrNotStarted)
			}
			defer i.calls.Done()
			ctx, cancel := context.WithCancel(context.WithValue(ctx, valueKey{}, i.value))
			defer cancel()
			defer context.AfterFunc(i.tasks.Context(), cancel)()
			return run(ctx, env, args)
		}
	}
	return specs
}
