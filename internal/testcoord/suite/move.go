package suite

import (
	"cmp"

	"peerlab.example/peerlab/internal/testcoord/words"
)

func init() {
	labKinds["move"] = &lineKind{
		needs: CanMove, traits: UsesPeers, args: 1, example: "lab move alice", parse: (*parser).move, table: "lab", rows: []docRow{
			{"lab move WHO [to PEER]", "restarts a peer at a [fresh address](faults.md#moves), or at one that PEER had"},
		},
	}
}

// move parses "move WHO [to PEER]".
func (p *parser) move(l words.Line) (any, error) {
	who, given, errCut := words.Options{optTo}.Cut(l.After(1), p.isName)
	to, err := p.parseMoveTarget(given)
	return &Change{Verb: words.Known("restart"), Moves: true, To: to}, cmp.Or(errCut, err, p.parseLabPeers(who))
}

// parseMoveTarget parses "to PEER", if the line has it.
func (p *parser) parseMoveTarget(given words.GivenOptions) (to words.Value[string], err error) {
	const example = "lab move alice to bob"
	if !given.Has(optTo) {
		return to, nil
	}
	return words.Read(given[optTo].After(1), func(l words.Line) (string, error) {
		names, err := p.Names.List(l.First(), l.Col(0))
		if err == nil && (len(names) != 1 || names[0] == "all") {
			err = words.ErrorAt(l.Col(0), "", `expected exactly one peer after "to"; example: %s`, example)
		}
		if err != nil {
			return "", err
		}
		return names[0], nil
	})
}
