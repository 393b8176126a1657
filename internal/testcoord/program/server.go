package program

import (
	"context"
	"io"

	"peerlab.example/peerlab/internal/testcoord/crew"
)

// server is a program that knows nothing of peerlab.
type server struct{ *base }

func (server) Attaches() bool { return false }

func (s server) Start(ctx context.Context, name string, m crew.Machine) (crew.Process, error) {
	c := crew.Command{Role: crew.Daemon}
	if len(s.spec.Ready) == 0 && len(s.spec.Commands) == 0 {
		c.Connect = func(io.WriteCloser) io.Writer { return nil } // it may be a node, which ends with its input
	}
	return s.start(ctx, name, m, c)
}
