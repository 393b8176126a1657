package eval

import (
	"context"
	"errors"
	"fmt"
	"go/ast"
	"io"
	"reflect"
	"runtime"
	"strings"

	"peerlab.example/peerlab/app"
)

// This file runs a "line": the code that a user has typed as one eval command. Each line runs in
// its own goroutine, so that the command can return when the user interrupts it, even if the code
// is blocked in a call.

// execution is the state of one running line of code. A callback that a library calls in a
// goroutine of its own gets an execution too.
type execution struct {
	// ctx is cancelled if the user interrupts the line, or if one of its callbacks fails. When the
	// line ends normally, ctx is cancelled only if it was never used. Otherwise it lasts until the
	// application stops, so that a watch or a stream that the line has opened stays open.
	ctx   context.Context
	abort context.CancelCauseFunc
	// ctxUsed is set once ctx was given to the code, or a callback depends on it.
	ctxUsed   bool
	out       io.Writer // nil outside a command
	depth     int       // the nested calls of function literals
	ended     bool
	abandoned bool // whether the caller has stopped waiting

	// needsNewline is set if the output so far does not end with a newline.
	needsNewline bool

	passedBy *execution // for a callback, the line that gave it to the library
}

// userWaiting reports whether the user is waiting for the line.
func (l *execution) userWaiting() bool { return l.out != nil && !l.ended && !l.abandoned }

// beginLine registers an execution for this goroutine. The caller holds mu.
func (in *interpreter) beginLine(out io.Writer) (l *execution, end func()) {
	l = &execution{out: out}
	l.ctx, l.abort = context.WithCancelCause(in.appCtx)
	id := goroutineID()
	in.lines[id] = l
	return l, func() {
		delete(in.lines, id)
		l.ended = true
		if !l.ctxUsed {
			l.abort(nil)
		}
	}
}

// currentLine returns the execution of this goroutine, or nil. The caller does not hold mu.
func (in *interpreter) currentLine() *execution {
	in.mu.Lock()
	defer in.mu.Unlock()
	return in.lines[goroutineID()]
}

// goroutineID returns the ID of this goroutine. It links a callback to the line that has caused it,
// because libraries pass on nothing else. For example, a tree may call a comparison function that
// an earlier line defined. If that panics, the line that inserts must fail.
func goroutineID() string {
	var stack [32]byte
	n := runtime.Stack(stack[:], false)
	header := strings.Fields(string(stack[:n])) // "goroutine 7 [running]"
	return header[1]
}

// Run returns the value of the last statement. It returns when ctx ends, even if a call is blocked.
func (in *interpreter) Run(ctx context.Context, env *app.Env, code string) (any, error) {
	body, err := parse(code)
	if err != nil {
		return nil, app.NoEffect(err)
	}
	var result any
	begun, done := make(chan *execution, 1), make(chan error, 1)
	go func() { // ends with the line, or with its blocked call
		err := errors.New("a call has ended the goroutine")
		defer func() { done <- err }()
		in.mu.Lock()
		defer in.mu.Unlock()
		l, end := in.beginLine(env.Out)
		defer end()
		begun <- l
		f := &frame{interpreter: in, line: l, code: code, topLevel: true}
		err = f.catch(body, func() { result = f.result(ctx, body) })
	}()
	l := <-begun
	defer in.finishOutput(l)
	select {
	case err := <-done:
		return result, err
	case <-ctx.Done():
		in.mu.Lock()
		defer in.mu.Unlock()
		l.abandoned = true
		l.abort(context.Cause(ctx))
		return nil, context.Cause(ctx)
	}
}

// result runs the statements, and converts the values of the last one to the result of the command.
func (f *frame) result(ctx context.Context, body *ast.BlockStmt) (result any) {
	values, _ := f.statements(body.List)
	if len(values) > 0 {
		last := body.List[len(body.List)-1]
		f.withPlainValues(last, values, func(values []any) (err error) {
			result, err = app.ResultOfCode(ctx, values...)
			return err
		})
	}
	f.checkAborted()
	return result
}

// rejectUncalled fails a statement such as "tx.Commit", which would otherwise pass and do nothing.
func (f *frame) rejectUncalled(s *ast.ExprStmt, values []value) {
	if _, isCall := ast.Unparen(s.X).(*ast.CallExpr); isCall || len(values) == 0 {
		return
	}
	result := values[0]
	_, isLiteral := as[*closure](result)
	t := typeOf(result)
	isIterator := t.CanSeq() || t.CanSeq2()
	if isLiteral || t.Kind() == reflect.Func && !isIterator {
		panic(f.errorf(s, "%s is a %s; add parentheses to call it", f.text(s), typeText(signatureOf(t))))
	}
}

// checkAborted ends the code if the line's context is cancelled.
func (f *frame) checkAborted() {
	if err := context.Cause(f.line.ctx); err != nil {
		panic(failure{err})
	}
}

// saveLateResult saves the result of an interrupted call. It may be a transaction, which somebody
// must end.
func (f *frame) saveLateResult(call *ast.CallExpr, result value) {
	name := "late"
	for n := 2; f.globals[name].IsValid(); n++ {
		name = fmt.Sprint("late", n)
	}
	f.globals[name] = variableOf(result)
	f.unlocked(func() {
		f.show(fmt.Sprintf("eval: the interrupted %s has returned; its result is in the variable %s", f.text(call), name))
	})
}
