package agent

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/command"
	testcoordv1 "peerlab.example/peerlab/proto/peerlab/testcoord/v1"
)

// This file sends stack traces to the coordinator of a test, so that a failure shows where the
// user's code was. If the coordinator cancels a command, for example at a timeout, the agent dumps
// the goroutines to show where they wait. If a command panics, it sends the stack of the panic.
// "Quiet" commands only inspect the peer, and get no dumps.

const (
	// dumpsPerCommand limits, for each command name, how often the agent dumps the stacks just
	// before a cancellation. A dump is slow, and a workload may cancel thousands of commands.
	dumpsPerCommand = 3
	// stuckAfter is how long a cancelled command may keep running before it counts as stuck, and
	// gets a dump if it has had none. The coordinator waits twice as long.
	stuckAfter = time.Second
)

// WithStacks replaces the function that describes where the user's goroutines wait. It is for peers
// that share a process.
func WithStacks(waitLines func() []string) Option { return func(a *agent) { a.waitLines = waitLines } }

// StackOnlyIfStuck avoids dumps that nobody reads. For the steps (command numbers) for which
// applies returns true, the agent dumps the stacks only if the command still runs stuckAfter after
// its cancellation.
func StackOnlyIfStuck(applies func(step uint64) bool) Option {
	return func(a *agent) { a.onlyIfStuck = applies }
}

// WaitLines describes where the user's goroutines wait.
func WaitLines() []string { return command.WaitLines(command.AllStacks()) }

// canceller returns a function that cancels a command, and tells the coordinator where the user's
// goroutines wait. ended is closed when the command has ended.
func (a *agent) canceller(r *testcoordv1.Run, cancel context.CancelFunc, ended <-chan struct{}) func() {
	if r.GetQuiet() {
		return cancel
	}
	dumpStacks := func() { a.sendStack(r, a.waitLines()) }
	return func() {
		defer cancel()
		if a.claimEarlyDump(r) {
			dumpStacks()
			return
		}
		time.AfterFunc(stuckAfter, func() {
			select {
			case <-ended:
			default:
				dumpStacks()
			}
		})
	}
}

// claimEarlyDump reports whether to read the stacks before a command is cancelled, and counts that
// dump.
func (a *agent) claimEarlyDump(r *testcoordv1.Run) bool {
	if a.onlyIfStuck != nil && a.onlyIfStuck(r.GetStep()) {
		return false
	}
	call, _ := a.exec.Table.Parse(r.GetLine())
	if call == nil || a.stackDumps[call.Spec.Name] >= dumpsPerCommand {
		return false
	}
	a.stackDumps[call.Spec.Name]++
	return true
}

// reportCommandPanic sends the stack of a command that panicked. A quiet command has no step that
// could show the stack, so its error gets the first line.
func (a *agent) reportCommandPanic(r *testcoordv1.Run, o *command.Outcome) {
	p, ok := errors.AsType[*command.PanicError](o.Err)
	if !ok {
		return
	}
	if lines := command.PanicLines(string(p.Stack)); !r.GetQuiet() {
		a.sendStack(r, lines)
	} else if len(lines) > 0 {
		o.Err = fmt.Errorf("%w, at %s", o.Err, lines[0])
	}
}

func (a *agent) sendStack(r *testcoordv1.Run, lines []string) {
	stack := &testcoordv1.Output{Step: r.GetStep(), Text: strings.ToValidUTF8(strings.Join(lines, "\n"), "\ufffd")}
	a.send(&testcoordv1.AttachRequest{What: &testcoordv1.AttachRequest_Stack{Stack: stack}})
}

// sendPanic tells the coordinator of a panic. It returns false if the stream has ended.
func (a *agent) sendPanic(p command.Panic) bool {
	return a.send(&testcoordv1.AttachRequest{What: &testcoordv1.AttachRequest_Panic{Panic: &testcoordv1.Panic{
		Step: p.Step, Callback: p.Callback,
		Value: strings.ToValidUTF8(p.Value[:min(len(p.Value), maxChunk)], "\ufffd"),
		Stack: strings.ToValidUTF8(strings.Join(command.PanicLines(string(p.Stack)), "\n"), "\ufffd"),
	}}})
}
