package suite

import (
	"slices"

	"peerlab.example/peerlab/internal/testcoord/crew"
	"peerlab.example/peerlab/internal/testcoord/expect"
	"peerlab.example/peerlab/internal/testcoord/program"
	"peerlab.example/peerlab/internal/testcoord/words"
)

// A lab metric is one that peerlab measures from outside the program: its network traffic, or a
// gauge of its process, such as memory. Not every runner can measure each of them.

// gaugeNeeds maps each gauge to the ability that a runner needs for it. The key "" stands for
// traffic.
var gaugeNeeds = map[crew.Gauge]Ability{"": CanCount, crew.Sockets: CanGauge, crew.Memory: CanGauge, crew.Goroutines: CanGoroutines}

// needLabMetric checks that this run can measure a lab metric that line l uses. The check waits
// until all lines are read, because they may still change the kind of program.
func (p *parser) needLabMetric(l words.Line, m expect.Metric) {
	if p.step.Is(ReadsLab) { // the line is being parsed a second time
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

// NeedsMeter reports whether the machines must count their network traffic. They need not for
// Maelstrom nodes, whose messages go through stdin and stdout instead of the network.
func (s *Suite) NeedsMeter() bool {
	return slices.Contains(s.Needs, CanCount) && s.Program.Kind != program.Node && s.Can(CanCount)
}
