package program

import (
	"context"
	"io"

	"peerlab.example/peerlab/internal/testcoord/crew"
)

// serverProgram is a program that knows nothing of peerlab.
type serverProgram struct{ *baseProgram }

// Attaches is false, because a server does not connect to the coordinator.
func (serverProgram) Attaches() bool { return false }

func (s serverProgram) Start(ctx context.Context, name string, m crew.Machine) (crew.Process, error) {
	c := crew.Command{Role: crew.Daemon}
	if !s.spec.MayBeNode() || s.specOf(name).HasImage() {
		return s.start(ctx, name, m, c)
	}
	// A program without "ready" or "command" lines may really be a Maelstrom node, which exits at
	// the end of its input. So keep its stdin open until it has ended.
	var input io.Closer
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
