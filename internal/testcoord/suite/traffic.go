package suite

import (
	"slices"

	"peerlab.example/peerlab/internal/testcoord/program"
	"peerlab.example/peerlab/internal/testcoord/words"
)

// needTraffic checks a line with a metric that the lab counts. Later lines may still change the kind of program.
func (p *parser) needTraffic(l words.Line) {
	p.step.traits |= readsTraffic
	p.atLast(l, func() error {
		if p.skipped() {
			return nil
		}
		return p.need(l.Col(0), CanCount, p.step.Action != nil)
	})
}

// NeedsMeter reports whether a line may ask for the traffic that the machines count. The messages of nodes
// pass no machine's network.
func (s *Suite) NeedsMeter() bool {
	return slices.Contains(s.Needs, CanCount) && s.Program.Kind != program.Node && s.Can(CanCount)
}
