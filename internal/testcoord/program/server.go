package program

import (
	"context"
	"io"

	"peerlab.example/peerlab/internal/testcoord/crew"
)

// serverProgram is a program that knows nothing of peerlab.
type serverProgram struct{ *baseProgram }

func (serverProgram) Attaches() bool { return false }

func (s serverProgram) Start(ctx context.Context, name string, m crew.Machine) (crew.Process, error) {
	c := crew.Command{Role: crew.Daemon}
	if !s.spec.MayBeNode() || s.specOf(name).HasImage() {
		return s.start(ctx, name, m, c)
	}
	var input io.Closer // stays open, because the program may be a node, which ends with its input
	c.Connect = func(stdin io.WriteCloser) io.Writer {
		input = stdin
		return nil
	}
	process, err := s.start(ctx, name, m, c)
	if input != nil {
		s.afterEnd(process, err, func() { _ = input.Close() })
	}
	return process, err
}
