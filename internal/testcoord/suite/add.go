package suite

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/testcoord/words"
)

func init() {
	labKinds["add"] = &kind{
		needs: CanAdd, args: 1, example: "lab add dave", parse: (*parser).add, table: "lab",
		rows: []row{{"lab add NAME…", "starts new peers; `$PEERS` and `node_ids` name them in advance"}},
	}
}

// Add is "lab add NAME…".
type Add struct{ Names []string }

func (p *parser) add(l words.Line) (any, error) {
	if l.HasVariables() {
		return nil, words.Wrong(l.Col(1), "", "the name of a new peer is read before the run starts, so it can only use a param")
	}
	a := &Add{}
	for _, w := range l.Words[1:] {
		first := phrase.Without(p.Names.Peers, p.suite.Added)
		found, err := p.Names.Add(w)
		if err != nil {
			return nil, err
		}
		if at := slices.IndexFunc(found, phrase.In(first)); at >= 0 {
			return nil, words.Wrong(w.Col, "", "there is already a peer %q; lab add takes a name that no earlier line uses", found[at])
		}
		a.Names = append(a.Names, phrase.Without(found, a.Names)...)
		p.suite.Added = slices.Concat(p.suite.Added, phrase.Without(found, p.suite.Added))
	}
	p.named = true
	return a, nil
}

func (f *flow) runAdd(ctx context.Context, a *Add) error {
	f.last = a.Names
	err := f.coord.Add(ctx, a.Names)
	if err == nil && f.tell != nil && f.coord.suite.NeedsInit() {
		f.trace.Detail("to join the others, write: %s init", a.Names[0])
	}
	return err
}

// Starting returns the peers that start before the first step.
func (s *Suite) Starting() []string { return phrase.Without(s.Peers, s.Added) }

// prepareAdded gets machines for the peers that typed lines add.
func (c *Coordinator) prepareAdded() error {
	for _, name := range phrase.Without(c.suite.Current().Added, c.Names()) {
		if c.suite.linksAll {
			return fmt.Errorf("all peers get their links before the run; write \"lab add %s\" into the suite", name)
		}
		switch err := c.Prepare(name); {
		case errors.Is(err, errors.ErrUnsupported):
			return fmt.Errorf("this runner or program must know its peers in advance; "+
				"write \"lab add %s\" into a suite, and start with that file", name)
		case err != nil:
			return fmt.Errorf("a machine for %s: %w", name, err)
		}
	}
	return nil
}
