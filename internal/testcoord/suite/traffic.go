package suite

import (
	"slices"

	"peerlab.example/peerlab/internal/testcoord/crew"
	"peerlab.example/peerlab/internal/testcoord/expect"
	"peerlab.example/peerlab/internal/testcoord/program"
	"peerlab.example/peerlab/internal/testcoord/words"
)

// gaugeNeeds has the ability for each expect.Metric.Gauge of the lab's metrics. Traffic has no gauge.
var gaugeNeeds = map[crew.Gauge]Ability{"": CanCount, crew.Sockets: CanGauge, crew.Memory: CanGauge, crew.Goroutines: CanGoroutines}

// needLabMetric checks a line with a metric of the lab. Later lines may still change the kind of program.
func (p *parser) needLabMetric(l words.Line, m expect.Metric) {
	if p.step.Is(ReadsLab) { // readAndRecheck reads a line twice
		return
	}
	p.step.traits |= ReadsLab
	p.afterEndChecks(l, func() error {
		if p.skipped() {
			return nil
		}
		return p.need(l.Col(0), gaugeNeeds[m.Gauge()], p.step.Action != nil)
	})
}

// NeedsMeter reports whether a line may ask for the traffic that the machines count. The messages of nodes
// pass no machine's network.
func (s *Suite) NeedsMeter() bool {
	return slices.Contains(s.Needs, CanCount) && s.Program.Kind != program.Node && s.Can(CanCount)
}
