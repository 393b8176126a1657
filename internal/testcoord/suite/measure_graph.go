package suite

import (
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/measure"
	"peerlab.example/peerlab/internal/testcoord/expect"
	"peerlab.example/peerlab/internal/testcoord/words"
)

// Graph is "measure NAME graph COMMAND [json PATH]". It asks the running peers for their neighbours.
type Graph struct {
	Name  string
	Probe words.Value[expect.Probe]
}

func (p *parser) graph(l words.Line) (_ any, err error) {
	g := &Graph{Name: l.Words[1].Text}
	// A graph yields several measures, each named NAME plus a suffix. Declare them first, so that
	// later lines find their names even if this line has an error.
	parts := phrase.Each(measure.GraphParts, func(part measure.Part) *expect.Measure {
		return &expect.Measure{Kind: expect.StepMeasure, Name: g.Name + part.Suffix, Unit: part.Unit}
	})
	if err := p.addMeasures(l, parts...); err != nil {
		return nil, err
	}
	l = l.After(3)
	if len(l.Words) == 0 || l.Is(0, "json") && len(l.Words) == 2 {
		return nil, words.ErrorAt(l.Col(0), "", "missing command that lists the neighbours; example: measure shape graph overlay view")
	}
	everyone := words.Known(words.Peers{All: true})
	p.step.Peers, p.selected = &everyone, &everyone
	g.Probe, err = readAndRecheck(p, l, p.probes().Answer)
	return g, err
}
