package interp

import (
	"context"
	"errors"
	"fmt"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// runAdd runs "lab add NAME", which starts new peers in the middle of a run. If the line was typed
// at the interactive prompt, it also tells the user how the peer joins the others.
func (f *stepRunner) runAdd(ctx context.Context, a *suite.Add) error {
	f.lastPeers = a.Names
	err := f.coord.Add(ctx, a.Names)
	if err == nil && f.onLiveChange != nil && f.coord.suite.NeedsInit() {
		f.trace.Detail("to join the others, write: %s init", a.Names[0])
	}
	return err
}

// prepareAdded creates a machine for each peer that a "lab add" typed at the prompt has introduced.
// The peers of a suite file already have one.
func (c *Coordinator) prepareAdded() error {
	for _, name := range phrase.Without(c.suite.Current().Added, c.Names()) {
		if c.suite.LinksAll {
			return fmt.Errorf("links are configured before the run; put \"lab add %s\" in the suite", name)
		}
		switch err := c.Prepare(name); {
		case errors.Is(err, errors.ErrUnsupported):
			return fmt.Errorf("this runner or program must know its peers in advance; "+
				"put \"lab add %s\" in a suite, and start with that file", name)
		case err != nil:
			return fmt.Errorf("a machine for %s: %w", name, err)
		}
	}
	return nil
}
