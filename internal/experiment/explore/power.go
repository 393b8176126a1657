package explore

import (
	"context"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/chaos"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// A failure that needs a power cut does not show with real peers. So a written suite with kills says that it
// needs power cuts, unless it has also failed without them.

// needs returns the header lines that a suite with these faults gains.
func (s *shrinking) needs(faults []record.TimedFault) []string {
	of := s.cfg.Suite
	cutsPower := func(f record.TimedFault) bool { return isKill(f, "") && !isKill(f, " "+chaos.Process) }
	switch {
	case s.anyKill, !of.Can(suite.CanCutPower), slices.Contains(of.Needs, suite.CanCutPower):
		return nil
	case of.CutsPower, slices.ContainsFunc(faults, cutsPower):
		return []string{suite.NeedsPowerCuts}
	}
	return nil
}

// dropNeeds removes these lines if the failure remains when kills end only processes.
func (s *shrinking) dropNeeds(ctx context.Context) {
	tears := func(f record.TimedFault) bool { return isKill(f, " "+chaos.Torn) }
	if len(s.Faults) == 0 || s.needs(s.Faults) == nil || slices.ContainsFunc(s.Faults, tears) {
		return
	}
	s.anyKill = true
	v := s.variant(s.Seed, s.Faults)
	v.processKills = true
	if run, failure, _ := s.run(ctx, s.Seed, v, false); s.group.shownBy(run, failure) {
		s.fails(ctx, s.Faults) // the new text counts only if it also fails as it is
	}
}

// isKill reports whether a fault is a kill whose line has this end.
func isKill(f record.TimedFault, end string) bool {
	return strings.HasPrefix(f.What, string(chaos.Kill)+" ") && strings.HasSuffix(f.What, end)
}
