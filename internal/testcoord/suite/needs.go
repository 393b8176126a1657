package suite

import (
	"cmp"

	"peerlab.example/peerlab/internal/testcoord/words"
)

const powerCuts, machines = "power-cuts", "machines"

// NeedsPowerCuts is the header line of a suite that proves nothing if a kill only ends a process.
const NeedsPowerCuts = "needs " + powerCuts

// NeedsMachines is the header line of a suite whose peers must not share a process.
const NeedsMachines = "needs " + machines

func init() {
	kinds["needs"] = &lineKind{
		header: true, args: 1, example: NeedsPowerCuts, parse: (*parser).needs,
		matchesForm: func(_ *parser, l words.Line) bool { return l.Is(1, powerCuts) || l.Is(1, machines) },
		table:       "header", rows: []docRow{
			{NeedsPowerCuts, "rejects runners where a kill is not a [power loss](faults.md#kills)"},
			{NeedsMachines, "gives each peer its own process, sockets and disk, also [with `--fast`](simulation.md#engines)"},
		},
	}
}

func (p *parser) needs(l words.Line) (any, error) {
	err := cmp.Or(l.After(1).OneOf("a requirement", []string{powerCuts, machines}), l.MustEndAt(2))
	if err == nil {
		p.needAtEnd(l, map[string]Ability{powerCuts: CanCutPower, machines: CanIsolate}[l.Words[1].Text])
	}
	return nil, err
}
