package program

import (
	"context"
	"io"
	"slices"

	"peerlab.example/peerlab/internal/testcoord/crew"
)

// serverProgram is a program that knows nothing of peerlab.
type serverProgram struct{ *baseProgram }

// Attaches is false, because a server does not connect to the coordinator.
func (serverProgram) Attaches() bool { return false }

func (s serverProgram) Start(ctx context.Context, name string, m crew.Machine) (crew.Process, error) {
	c := crew.Command{Role: crew.Daemon}
	if s.spec.Of(name).Once {
		c.Role = crew.Foreground
	}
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

func (s *Spec) hasJobs() bool { return s.Any(func(s *Spec) bool { return s.Once }) }

// Jobs returns those of some peers that have a "once" line.
func (s *Spec) Jobs(peers []string) []string {
	if !s.hasJobs() {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(peers), func(name string) bool { return !s.Of(name).Once })
}
