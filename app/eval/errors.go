package eval

import (
	"fmt"
	"go/ast"
	"strings"
	"unicode/utf8"

	"peerlab.example/peerlab/internal/lib/phrase"
)

// codeError is a mistake or a panic at a position in typed code.
type codeError struct {
	code    string
	offset  int
	message string
}

func (e *codeError) Error() string { return e.message }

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

// failure is the panic that ends typed code. It never unwinds the stack of a library, which may hold a lock.
type failure struct{ err error }

func (f *frame) errorf(at ast.Node, format string, args ...any) failure {
	return failure{&codeError{f.code, offsetOf(at.Pos()), fmt.Sprintf(format, args...)}}
}

// locatePanic is deferred. It gives a position to a panic of a library or of package reflect.
func (f *frame) locatePanic(at ast.Node) {
	switch p := recover().(type) {
	case nil:
	case failure:
		panic(p)
	default:
		panic(f.errorf(at, "panic: %v", p))
	}
}

// catch returns the failure of run.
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
