package maelstrom

import (
	"errors"
	"fmt"
	"slices"

	"peerlab.example/peerlab/internal/record"
)

// SuchAs returns an error with the text "MISTAKE, such as EXAMPLE". It keeps the two parts
// separate, so that WarnOnce can recognize the same mistake with another example.
func SuchAs(mistake string, example any) error { return &exampleError{mistake, example} }

type exampleError struct {
	mistake string
	example any
}

func (e *exampleError) Error() string { return fmt.Sprintf("%s, such as %v", e.mistake, e.example) }

// WarnOnce warns the user about a mistake of a program, once for each mistake. If an argument is or
// wraps an error of SuchAs, a different example does not count as a new mistake.
func (w *Wire) WarnOnce(format string, args ...any) {
	const most = 20
	mistake := fmt.Sprintf(format, withoutExamples(args)...)
	w.warnMu.Lock()
	defer w.warnMu.Unlock()
	if !w.warned[mistake] && len(w.warned) < most && w.Note != nil {
		w.warned[mistake] = true
		w.Note(record.Tolerated.At(nil, format, args...).About(format))
	}
}

// withoutExamples returns a copy of args in which each error of SuchAs is replaced by its mistake.
func withoutExamples(args []any) []any {
	args = slices.Clone(args)
	for i, arg := range args {
		err, _ := arg.(error)
		if e, ok := errors.AsType[*exampleError](err); ok {
			args[i] = e.mistake
		}
	}
	return args
}
