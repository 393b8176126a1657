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

// Unprobed is false for a peer with a probe or a port. But those of an image describe its own
// command, and a migration often borrows the image of a server. So with another command, they count
// only once they have passed.
func (b *baseProgram) Unprobed(peer string) bool {
	checks := func(p Probe) bool { return !p.whenUp || len(p.ports) > 0 }
	if !slices.ContainsFunc(b.specOf(peer).Ready, checks) {
		return true
	}
	own := b.spec.Of(peer)
	borrowsImage := len(own.Start)+len(own.ImageArgs) > 0 && len(own.Ready)+len(own.Expose) == 0
	_, served := b.wasReady.Load(peer)
	return borrowsImage && !served
}

func (s *Spec) hasJobs() bool { return s.Any(func(s *Spec) bool { return s.Once }) }

// Jobs returns those of some peers that have a "once" line.
func (s *Spec) Jobs(peers []string) []string {
	if !s.hasJobs() {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(peers), func(name string) bool { return !s.Of(name).Once })
}
