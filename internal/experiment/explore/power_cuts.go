package explore

import (
	"context"
	"slices"

	"peerlab.example/peerlab/internal/chaos"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/testcoord/program"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// A failure that needs a power cut does not show with real peers. So a written suite with kills says that it
// needs power cuts, unless it has also failed without them.

// powerCutHeader returns the header lines that a suite with these faults gains.
func (s *shrinker) powerCutHeader(faults []record.TimedFault) []string {
	of := s.cfg.Suite
	cutsPower := func(f record.TimedFault) bool { return f.Fault.Kind == chaos.Kill && !f.Fault.Process }
	switch {
	case s.omitPowerCutHeader, !of.Can(suite.CanCutPower), slices.Contains(of.Needs, suite.CanCutPower):
		return nil
	case of.CutsPower, slices.ContainsFunc(faults, cutsPower):
		return []string{suite.NeedsPowerCuts}
	}
	return nil
}

// engineHeader returns the header line that keeps a suite on native machines, because shrinking may remove the
// faults that needed them. A line "program" stays, and does that too.
func (s *shrinker) engineHeader() []string {
	of := s.cfg.Suite
	if s.cfg.Spec.Engine == sim.NativeMachines && of.Program.Kind == program.Own && !slices.Contains(of.Needs, suite.CanIsolate) {
		return []string{suite.NeedsMachines}
	}
	return nil
}

// failsWithoutPowerCuts reports whether the failure remains when kills end only processes. It then
// removes these lines.
func (s *shrinker) failsWithoutPowerCuts(ctx context.Context) bool {
	tears := func(f record.TimedFault) bool { return f.Fault.Torn }
	if s.powerCutHeader(s.Faults) == nil && s.classOf(s.Faults) != chaos.PowerLoss || slices.ContainsFunc(s.Faults, tears) {
		return false
	}
	s.omitPowerCutHeader = true
	v := s.variant(s.Seed, s.Faults)
	v.processKills = true
	run, failure, _ := s.run(ctx, s.Seed, v, false)
	return s.group.reproducedBy(run, failure) && s.fails(ctx, s.Faults) // the new text must also fail as it is
}
