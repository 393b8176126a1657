package suite

import (
	"slices"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/testcoord/words"
)

func init() {
	labKinds["add"] = &lineKind{
		needs: CanAdd, args: 1, example: "lab add dave", parse: (*parser).add, table: "lab",
		rows: []docRow{{"lab add NAME…", "starts new peers; `$PEERS` and `node_ids` list them up front"}},
	}
}

// Add is the step "lab add NAME…", which starts new peers during the run.
type Add struct{ Names []string }

func (p *parser) add(l words.Line) (any, error) {
	if l.HasVariables() {
		return nil, words.ErrorAt(l.Col(1), "", "new peer names are resolved before the run, so the only variables allowed are params")
	}
	a := &Add{}
	for _, w := range l.Words[1:] {
		// first has the peers that start with the suite. They cannot be added again.
		first := phrase.Without(p.Names.Peers, p.suite.Added)
		found, err := p.Names.Add(w)
		if err != nil {
			return nil, err
		}
		if at := slices.IndexFunc(found, phrase.In(first)); at >= 0 {
			return nil, words.ErrorAt(w.Col, "", "peer %q already exists; \"lab add\" needs a name that no earlier line uses", found[at])
		}
		a.Names = append(a.Names, phrase.Without(found, a.Names)...)
		p.suite.Added = slices.Concat(p.suite.Added, phrase.Without(found, p.suite.Added))
	}
	p.namesPeers = true
	return a, nil
}

// Starting returns the peers that start before the first step.
func (s *Suite) Starting() []string { return phrase.Without(s.Peers, s.Added) }
