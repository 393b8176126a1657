package eval

import (
	"cmp"
	"fmt"
	"go/ast"
	"strings"
	"unicode/utf8"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/lib/tasks"
)

// codeError is an error at a position in interpreted code. Unless runtime or called is set, the
// code itself is wrong.
type codeError struct {
	code    string
	offset  int
	message string

	runtime bool         // valid code has met the wrong data, such as a nil pointer
	called  *calledPanic // code of the application has panicked
}

func (e *codeError) Error() string { return e.message }

// Mistake reports whether the code itself is wrong, as with an unknown name. A suite that expects a
// command to fail does not accept such an error.
func (e *codeError) Mistake() bool { return !e.runtime && e.called == nil }

// Recovered returns the value and the stack of a panic in called code, or nil and nil.
func (e *codeError) Recovered() (value any, stack []byte) {
	if e.called == nil {
		return nil, nil
	}
	return e.called.value, e.called.stack
}

// Offset returns the position, in bytes.
func (e *codeError) Offset() int { return max(0, min(e.offset, len(e.code))) }

// Excerpt returns the code around the position, and a caret below it. It fits a line of a terminal.
func (e *codeError) Excerpt() string {
	const maxBefore, maxWidth = 50, 72
	before, after := e.code[:e.Offset()], e.code[e.Offset():]
	before = phrase.Clean(before[strings.LastIndexByte(before, '\n')+1:])
	if runes := []rune(before); len(runes) > maxBefore {
		before = "…" + string(runes[len(runes)-maxBefore:])
	}
	after, _, _ = strings.Cut(after, "\n")
	return fmt.Sprintf("  %.*s\n  %*s^", maxWidth, before+phrase.Clean(after), utf8.RuneCountInString(before), "")
}

// failure is the panic value with which the interpreter reports an error and ends the code. It is
// always recovered before it would unwind the stack of a library, which may hold a lock.
type failure struct{ err error }

// calledPanic is a panic of the application or a library, as opposed to one of package reflect.
type calledPanic struct {
	value any
	stack []byte
}

func (f *frame) errorAt(at ast.Node, format string, args ...any) *codeError {
	return &codeError{code: f.code, offset: offsetOf(at.Pos()), message: fmt.Sprintf(format, args...)}
}

// errorf returns the failure for a mistake in the code, such as a wrong type. The caller panics
// with it.
func (f *frame) errorf(at ast.Node, format string, args ...any) failure {
	return failure{f.errorAt(at, format, args...)}
}

// runtimeErrorf is like errorf, for valid code that has met the wrong data, such as a nil pointer.
func (f *frame) runtimeErrorf(at ast.Node, format string, args ...any) failure {
	err := f.errorAt(at, format, args...)
	err.runtime = true
	return failure{err}
}

// locatePanic must be deferred. It turns a panic of a library or of package reflect into a failure
// at the position of at, and panics again with that.
func (f *frame) locatePanic(at ast.Node) {
	switch p := recover().(type) {
	case nil:
	case failure:
		panic(p)
	case *calledPanic: // from the application or a library
		// If no user waits for the line, no command can return the panic, so tell the peer. A panic
		// after the application has stopped is not reported: Close does not wait for such calls,
		// and may have caused it.
		origin := cmp.Or(f.line.passedBy, f.line) // for a callback, the line that passed it
		if !origin.userWaiting() && f.appCtx.Err() == nil {
			f.reportPanic(p.value)
		}
		err := f.errorAt(at, "panic: %v", p.value)
		err.called = p
		panic(failure{err})
	default: // from package reflect
		panic(f.runtimeErrorf(at, "panic: %v", p))
	}
}

// reportPanic gives the peer a panic that no command can return, like a panic in an application's
// Receive method. Guard recovers and reports it. The caller is a deferred function, so the stack
// still has the calls that have panicked.
func (in *interpreter) reportPanic(value any) {
	group, _ := tasks.Of(in.appCtx)
	in.unlocked(func() {
		defer func() { _ = recover() }() // in unit tests, the peer is a fake whose Guard does not recover
		group.Guard("a call of eval", func() { panic(value) })
	})
}

// catch calls run, and returns the error of the failure or panic that ends it, or nil.
func (f *frame) catch(at ast.Node, run func()) (err error) {
	defer func() {
		if p, ok := recover().(failure); ok {
			err = p.err
		}
	}()
	defer f.locatePanic(at)
	run()
	return nil
}

// text returns a node as it was typed.
func (f *frame) text(n ast.Node) string { return f.code[offsetOf(n.Pos()):offsetOf(n.End())] }
