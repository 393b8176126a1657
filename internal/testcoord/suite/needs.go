package suite

import (
	"cmp"

	"peerlab.example/peerlab/internal/testcoord/program"
	"peerlab.example/peerlab/internal/testcoord/words"
)

const powerCuts, machines, images = "power-cuts", "machines", "images"

// NeedsPowerCuts is the header line of a suite that proves nothing if a kill only ends a process.
const NeedsPowerCuts = "needs " + powerCuts

// NeedsMachines is the header line of a suite whose peers must not share a process.
const NeedsMachines = "needs " + machines

// NeedsImages is the header line of a suite that must test its images, and no local programs or files.
const NeedsImages = "needs " + images

func init() {
	kinds["needs"] = &lineKind{
		header: true, args: 1, example: NeedsPowerCuts, parse: (*parser).needs,
		matchesForm: func(p *parser, l words.Line) bool {
			return l.Is(1, powerCuts) || l.Is(1, machines) || l.Is(1, images) && p.suite.Program.Any((*program.Spec).HasImage)
		},
		table: "header", rows: []docRow{
			{NeedsPowerCuts, "rejects runners where a kill is not a [power loss](faults.md#kills)"},
			{NeedsMachines, "gives each peer its own process, sockets and disk, also [in the simulation](simulation.md#engines)"},
			{NeedsImages, "is [implied by the edition](reference/editions.md#without-needs-images)"},
		},
	}
}

func (p *parser) needs(l words.Line) (any, error) {
	err := cmp.Or(l.After(1).OneOf("a requirement", []string{powerCuts, machines, images}), l.MustEndAt(2))
	switch {
	case err != nil:
	case l.Words[1].Text == images:
		p.suite.Program.NeedsImages = true
		p.atEnd(l, func() error {
			if len(p.errs) == 0 && !p.suite.Program.Any((*program.Spec).HasImage) {
				return words.ErrorAt(l.Col(1), "", `the suite has no "image" line; add one, or remove this line`)
			}
			return nil
		})
	default:
		p.needAtEnd(l, map[string]Ability{powerCuts: CanCutPower, machines: CanIsolate}[l.Words[1].Text])
	}
	return nil, err
}
