package crew

import (
	"context"
	"errors"
	"fmt"
)

// A fault can cut a command's connection so that the command does not notice: curl takes a truncated
// header for an empty answer. A workload must not blame the server for that result, so its operation
// fails, and has an unknown outcome. A step keeps the result of its program, which may be a test that
// has retried the request.

// Cuttable is a Process, or a connection from Machine.Dial, whose machine knows what faults did to it.
type Cuttable interface {
	// CutBy returns the fault that has cut this connection, or one of this process or its
	// descendants. It returns "" if there is none. Call it only after their work is done.
	CutBy() string
}

var errCut = errors.New("the connection was cut")

// CutError returns the error of a command whose connection a fault has cut, or nil. It leaves out
// what had arrived, so that nobody takes that for the server's answer.
func CutError(connOrProcess any) error {
	if c, ok := connOrProcess.(Cuttable); ok && c.CutBy() != "" {
		return fmt.Errorf("%w by %q", errCut, c.CutBy())
	}
	return nil
}

// cutKey is the key of the context value in which NoteCut stores the CutError of a command.
type cutKey struct{}

// NoteCut tells the caller of a command whether a fault has cut a connection of its program, which
// has ended. ctx is the context of the command.
func NoteCut(ctx context.Context, p Process) {
	if cut, ok := ctx.Value(cutKey{}).(*error); ok {
		*cut = CutError(p)
	}
}
