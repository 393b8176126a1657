package suite

import (
	"cmp"

	"peerlab.example/peerlab/internal/testcoord/words"
)

const powerCuts = "power-cuts"

// NeedsPowerCuts is the header line of a suite that proves nothing if a kill only ends a process.
const NeedsPowerCuts = "needs " + powerCuts

func init() {
	kinds["needs"] = &kind{
		header: true, args: 1, example: NeedsPowerCuts, parse: (*parser).needs,
		claims: func(_ *parser, l words.Line) bool { return l.Is(1, powerCuts) },
		table:  "header", rows: []row{{NeedsPowerCuts, "rejects runners on which a kill is not a [power cut](faults.md#kills)"}},
	}
}

func (p *parser) needs(l words.Line) (any, error) {
	err := cmp.Or(l.After(1).OneOf("what a suite can need", []string{powerCuts}), l.Ends(2))
	if err == nil {
		p.needAtEnd(l, CanCutPower)
	}
	return nil, err
}
