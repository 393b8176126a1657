package console

import (
	"context"
	"fmt"
	"io"

	"peerlab.example/peerlab/internal/lib/phrase"
)

// RunPlain runs the lines that a person types at a terminal without a line editor, until quit or
// Ctrl-D. Unlike RunScript, it continues after a mistake. When ctx ends, RunPlain returns its cause.
func (s *Session) RunPlain(ctx context.Context, r io.Reader, prompt func() string) error {
	done := make(chan struct{})
	defer close(done)
	lines := readLines(r, done)
	out := s.Output.Command()
	for {
		s.Output.ask(prompt())
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case next, more := <-lines:
			if !more || next.err != nil {
				return next.err
			}
			o := s.Execute(ctx, next.line, out)
			out.Flush()
			if o.Err != nil {
				fmt.Fprintln(s.Output.Notes(), "error: "+phrase.Clean(o.Err.Error()))
			}
			if o.Quit {
				return nil
			}
		}
	}
}
