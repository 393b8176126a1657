package suite

import (
	"cmp"

	"peerlab.example/peerlab/internal/testcoord/chaos"
	"peerlab.example/peerlab/internal/testcoord/words"
)

func init() {
	labKinds["move"] = &kind{
		needs: CanMove, traits: usesPeers, args: 1, example: "lab move alice", parse: (*parser).move, table: "lab", rows: []row{
			{"lab move WHO [to PEER]", "restarts a peer at a [fresh address](faults.md#moves), or at one that PEER had"},
		},
	}
}

// move parses "move WHO [to PEER]".
func (p *parser) move(l words.Line) (any, error) {
	l, to, err := p.cutHeritage(l)
	return &Change{Verb: words.Known("restart"), Moves: true, To: to}, cmp.Or(err, p.changed(l.After(1)))
}

// cutHeritage parses "to PEER" at the end of a line, and returns the line without it.
func (p *parser) cutHeritage(l words.Line) (rest words.Line, to words.Value[string], err error) {
	const example = "lab move alice to bob"
	last := len(l.Words) - 1
	switch {
	case (l.Is(last, "to") || l.Is(1, "to")) && !p.isName("to"):
		return l.Part(0, last), to, words.Wrong(l.Col(last), "", "a peer is missing: %s", example)
	case last < 3 || !l.Is(last-1, "to"):
		return l, to, nil
	}
	to, err = words.Read(l.After(last), func(l words.Line) (string, error) {
		names, err := p.Names.List(l.First(), l.Col(0))
		if err == nil && (len(names) != 1 || names[0] == "all") {
			err = words.Wrong(l.Col(0), "", `after "to", name the one peer that had the address: %s`, example)
		}
		if err != nil {
			return "", err
		}
		return names[0], nil
	})
	return l.Part(0, last-1), to, err
}

// cutMove parses the move in a line of a block "faults", which is "move WHO [to PEER]", or a kill that ends
// with "and move [to PEER]". It returns the line without the words that it has put into f.
func (p *parser) cutMove(f *chaos.Fault, l words.Line) (words.Line, error) {
	and := len(l.Words) - 2
	if and > 0 && l.Is(and, "to") {
		and -= 2
	}
	afterKill := f.Kind == chaos.Kill && and > 1 && l.Is(and, "and") && l.Is(and+1, string(chaos.Move)) && !p.isName("and")
	if f.Kind != chaos.Move && !afterKill {
		return l, nil
	}
	rest, to, err := p.cutHeritage(l)
	if f.Moves, f.To = true, to.V; afterKill {
		return l.Part(0, and), cmp.Or(err, p.need(l.Col(and+1), CanMove, true))
	}
	f.Kind = chaos.Stop
	return rest, err
}
