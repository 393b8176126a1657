package command

import (
	"context"
	"errors"
	"fmt"
	"io"
	"runtime/debug"
	"slices"
	"time"

	"peerlab.example/peerlab/app"
)

// ErrQuit is returned by a command to end its console or peer. It is not a failure.
var ErrQuit = errors.New("quit")

// abandonAfter is how long a cancelled command may take to return.
const abandonAfter = 3 * time.Second

// PanicError reports a command that panicked. The peer continues. The stack is for the log, and
// for the coordinator of a run.
type PanicError struct {
	Value any
	Stack []byte

	// inCode is set if the panic happened in a function that interpreted Go code has called. It has
	// the position of that call.
	inCode error
}

func (e *PanicError) Error() string {
	if e.inCode != nil {
		return e.inCode.Error()
	}
	return fmt.Sprintf("the command panicked: %v", e.Value)
}

// Unwrap returns the error that has the position in interpreted Go code, or nil.
func (e *PanicError) Unwrap() error { return e.inCode }

// ErrAbandoned is the error of a command that was cancelled and did not return. Its output is
// dropped.
var ErrAbandoned = fmt.Errorf("did not stop within %v after it was cancelled, and may still be running", abandonAfter)

// Outcome is the result of a line.
type Outcome struct {
	// Err is nil when the command succeeded, and for an empty line.
	Err error
	// JSON is the result as one line of JSON, or "" if the command has none.
	JSON string
	// Unshown has details of the result that JSON loses, such as the exact bytes behind a text.
	Unshown Unshown
	// Cut is set if the command returned a CutText. Shortening the display to MaxOutput does not
	// set it.
	Cut bool
	// Quit is set when the command asked to quit. Err is then nil, unless the command also failed.
	Quit bool
}

// CutText is the result of a command that has kept only the start of a text. Its last line says so.
type CutText string

// Usage reports whether the line had a mistake, so that nothing ran.
func (o Outcome) Usage() bool {
	_, usage := errors.AsType[*UsageError](o.Err)
	return usage
}

// WrongCode reports whether the command ran Go code that had a mistake, such as an unknown name.
// The statements before the mistake may have run.
func (o Outcome) WrongCode() bool {
	code, ok := errors.AsType[codeFailure](o.Err)
	return ok && code.Mistake()
}

// NoEffect reports whether a command failed and certainly changed nothing. See app.NoEffect.
func NoEffect(err error) bool {
	switch e := err.(type) { //nolint:errorlint // this follows wrapped errors itself, because all of several must have the mark
	case interface{ NoEffect() }:
		return true
	case interface{ Unwrap() error }:
		return NoEffect(e.Unwrap())
	case interface{ Unwrap() []error }:
		all := e.Unwrap()
		return len(all) > 0 && !slices.ContainsFunc(all, func(err error) bool { return !NoEffect(err) })
	}
	return false
}

// Rendering says how and where the result of a command is written.
type Rendering struct {
	Format Format
	// Width is the number of columns of the terminal, or 0 without a terminal. See Render.
	Width int
	// To receives the result. If it is nil, the result goes to Env.Out, like the progress.
	To io.Writer
	// Quiet suppresses Executor.Done, and the result as text. It is for programs that inspect a peer.
	Quiet bool
}

// Executor runs lines with the commands of a table. It may be used from several goroutines at once.
type Executor struct {
	// Table and Live must be set before the first line runs.
	Table *Table
	Live  Live // supplies completions that change at run time, such as members
	// AllowCode lets all remote callers run commands that take code. See also WithTrust.
	AllowCode bool
	// Done, if not nil, is called after each line, except empty and quiet ones.
	Done func(line string, o Outcome, took time.Duration)
	// Panics receives the panics of commands, also of abandoned ones.
	Panics Panics
}

// Commands returns the table.
func (x *Executor) Commands() *Table { return x.Table }

// Complete offers words for the cursor. See Table.Complete.
func (x *Executor) Complete(_ context.Context, line string, cursor int) (offers []app.Suggestion, start int) {
	return x.Table.Complete(line, cursor, x.Live)
}

// Execute runs one line and writes the result as a table to env.Out.
func (x *Executor) Execute(ctx context.Context, line string, env *app.Env) Outcome {
	return x.ExecuteAs(ctx, line, env, Rendering{})
}

// ExecuteAs runs one line and writes the result. It always returns: a panic becomes a PanicError,
// and a command that has not returned 3 s after ctx ended becomes an ErrAbandoned. Progress is
// cut at MaxOutput bytes.
func (x *Executor) ExecuteAs(ctx context.Context, line string, env *app.Env, r Rendering) Outcome {
	start := time.Now()
	call, err := x.Table.Parse(line)
	if call == nil && err == nil {
		return Outcome{}
	}
	o := Outcome{Err: err}
	if err == nil {
		o = x.run(ctx, call, env, r)
	}
	if at, ok := errors.AsType[codeError](o.Err); ok && env.Out != nil && !r.Quiet {
		fmt.Fprintln(env.Out, at.Excerpt())
	}
	if x.Done != nil && !r.Quiet {
		x.Done(line, o, time.Since(start))
	}
	return o
}

// Repeat runs a line over and over, without output. It stops when the command fails, or when the
// function again returns false for its result as JSON. This is cheaper than calling ExecuteAs each
// time.
func (x *Executor) Repeat(ctx context.Context, line string, again func(json string) bool) Outcome {
	call, err := x.Table.Parse(line)
	if call == nil || err != nil {
		return Outcome{Err: err}
	}
	repeated := *call.Spec
	repeated.Run = func(ctx context.Context, env *app.Env, args app.Args) (any, error) {
		for {
			result, err := call.Spec.Run(ctx, env, args)
			if err != nil {
				return nil, err
			}
			if text, err := JSON(result); err != nil || !again(text) {
				return result, err
			}
		}
	}
	env := &app.Env{Out: io.Discard, Remote: true}
	return x.run(ctx, &Call{Spec: &repeated, Args: call.Args}, env, Rendering{Quiet: true})
}

func (x *Executor) run(ctx context.Context, call *Call, env *app.Env, r Rendering) Outcome {
	if env.Remote && call.Spec.Local {
		return Outcome{Err: fmt.Errorf("%s works only at the peer's own console", call.Spec.Name)}
	}
	if err := x.guardCode(ctx, call.Spec, env); err != nil {
		return Outcome{Err: err}
	}
	out := NewBounded(env.Out, MaxOutput)
	defer out.close()
	inner := *env
	inner.Out = out
	report := func(p *PanicError) { x.Panics.reportCommand(ctx, call.Spec.Name, p) }
	done := runAsync(func() (rendered, error) {
		result, err := runAndRender(ctx, call, &inner, r)
		// runAsync never sees a panic in interpreted code, which comes back as an error.
		if p := panicIn(err); p != nil {
			report(p)
			return rendered{}, p
		}
		return result, err
	}, report)
	var v asyncResult[rendered]
	select {
	case v = <-done:
	case <-ctx.Done():
		select {
		case v = <-done:
		case <-time.After(abandonAfter):
			err := fmt.Errorf("%s %w", call.Spec.Name, ErrAbandoned)
			if cause := context.Cause(ctx); !errors.Is(cause, context.Canceled) { // not cancelled by the user
				err = fmt.Errorf("%w: %w", err, cause)
			}
			return Outcome{Err: err}
		}
	}
	switch {
	// The arguments are swapped on purpose: this matches only ErrQuit itself. An error that wraps
	// ErrQuit is also a failure.
	case errors.Is(ErrQuit, v.err):
		return Outcome{Quit: true}
	case v.err != nil:
		return Outcome{Err: v.err, Quit: errors.Is(v.err, ErrQuit)}
	}
	if r.To == nil {
		r.To = env.Out
	}
	if _, err := io.WriteString(r.To, v.value.text); err != nil {
		return Outcome{Err: fmt.Errorf("write the result: %w", err)}
	}
	return Outcome{JSON: v.value.json, Unshown: v.value.unshown, Cut: v.value.cut}
}

// rendered is the result of a command as text and as JSON.
type rendered struct {
	text, json string
	unshown    Unshown
	cut        bool
}

func runAndRender(ctx context.Context, call *Call, env *app.Env, r Rendering) (rendered, error) {
	// A command made by app.Func converts its Go result for display. Through the context, converted
	// learns what that loses, such as exact bytes and unexported fields.
	var converted resultRecorder
	result, err := call.Spec.Run(converted.listen(ctx), env, call.Args)
	if err != nil {
		return rendered{}, err
	}
	out, err := render(result, r)
	out.unshown = converted.unshown(out.json)
	return out, err
}

func render(result any, r Rendering) (out rendered, err error) {
	if text, ok := result.(CutText); ok {
		result, out.cut = string(text), true
	}
	if r.Quiet {
		out.json, err = JSON(result)
		return out, err
	}
	if out.text, err = Render(result, r.Format, r.Width); err != nil {
		return out, err
	}
	if len(out.text) > MaxOutput {
		if r.Format != FormatTable && r.Format != "" {
			return out, fmt.Errorf("the result is larger than %d MiB", MaxOutput>>20)
		}
		out.text = out.text[:MaxOutput] + CutNotice(MaxOutput)
	}
	out.json, err = JSON(result)
	return out, err
}

// asyncResult is what a function of runAsync has returned.
type asyncResult[T any] struct {
	value T
	err   error
}

// runAsync runs f in a goroutine, and sends its result to a buffered channel. If f panics, runAsync
// calls panicked, and then sends the PanicError.
func runAsync[T any](f func() (T, error), panicked func(*PanicError)) <-chan asyncResult[T] {
	done := make(chan asyncResult[T], 1)
	go func() {
		var v asyncResult[T]
		defer func() {
			if p := recover(); p != nil {
				err := &PanicError{Value: p, Stack: debug.Stack()}
				panicked(err)
				v.err = err
			}
			done <- v
		}()
		v.value, v.err = f()
	}()
	return done
}

// completerTimeout is how long a key press waits for a completer. People hardly notice this delay.
const completerTimeout = 100 * time.Millisecond

// runCompleter returns the offers of an application's completer. It returns nothing if the
// completer panics or takes longer than completerTimeout. It does not call a completer that is
// still running, so that slow completers do not accumulate goroutines.
func (t *Table) runCompleter(argument string, complete func() []app.Suggestion) []app.Suggestion {
	if _, running := t.completing.LoadOrStore(argument, true); running {
		return nil
	}
	answer := runAsync(func() ([]app.Suggestion, error) {
		defer t.completing.Delete(argument)
		return complete(), nil
	}, func(*PanicError) {})
	select {
	case offers := <-answer:
		return offers.value
	case <-time.After(completerTimeout):
		return nil
	}
}
