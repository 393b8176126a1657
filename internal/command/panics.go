package command

import (
	"context"
	"fmt"
	"strings"
	"sync"
)

// A peer recovers from the panics of its applications, but a test run must still fail because of
// them. This file reports them to the coordinator, the process that runs the test. A peer has
// "attached" once it has opened its stream to the coordinator.

// Panic is a panic of an application from which its peer has recovered.
type Panic struct {
	// Callback is what the peer had called, such as "Receive".
	Callback string
	Value    string
	Stack    []byte
	// Step is the ID that the coordinator gave to the command that panicked, or 0 if it was no such
	// command.
	Step uint64
}

type stepKey struct{}

// WithStep returns a context for a command of the coordinator. If the command panics, the report has this step.
func WithStep(ctx context.Context, step uint64) context.Context {
	return context.WithValue(ctx, stepKey{}, step)
}

// Panics passes the recovered panics of a peer to the coordinator of a run. They do not go through the
// event log, which drops events under load. The zero value is ready, and safe for concurrent use.
type Panics struct {
	mu     sync.Mutex
	send   func(Panic) bool // guarded by mu; nil unless the peer has attached
	unsent *Panic           // guarded by mu; the first panic that no coordinator has received
}

// Report sends a panic to the coordinator, or else keeps it for Forward and Err. r may be nil.
func (r *Panics) Report(p Panic) {
	if r == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	sent := false
	if send := r.send; send != nil {
		r.mu.Unlock() // send may block
		sent = send(p)
		r.mu.Lock()
	}
	if !sent && r.unsent == nil {
		r.unsent = &p
	}
}

// Forward passes all further panics to send, which reports whether it could send them. If a panic
// has already happened, Forward sends the first one now: a peer that runs as a service starts its
// applications before it attaches.
func (r *Panics) Forward(send func(Panic) bool) {
	r.mu.Lock()
	earlier := r.unsent
	r.send, r.unsent = send, nil
	r.mu.Unlock()
	if earlier != nil {
		r.Report(*earlier)
	}
}

// Err returns an error if the peer has attached to a run, and could not send a panic. Applications
// stop after the stream to the coordinator has closed, so a panic at that time can only be reported
// when the process exits. The error has a line "panic: …", which the coordinator recognizes as it
// does after a crash. r may be nil.
func (r *Panics) Err() error {
	if r == nil {
		return nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	p := r.unsent
	if r.send == nil || p == nil {
		return nil
	}
	stack := strings.Join(PanicLines(string(p.Stack)), "\n")
	return fmt.Errorf("%s panicked during the shutdown\npanic: %s\n%s", p.Callback, p.Value, stack)
}

// reportCommand reports the panic of a command that ran with ctx.
func (r *Panics) reportCommand(ctx context.Context, name string, e *PanicError) {
	step, _ := ctx.Value(stepKey{}).(uint64)
	r.Report(Panic{Callback: fmt.Sprintf("the command %q", name), Value: fmt.Sprint(e.Value), Stack: e.Stack, Step: step})
}
