package explore

import (
	"context"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/testcoord/chaos"
	"peerlab.example/peerlab/internal/testcoord/program"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// A failure that needs a power cut does not show with real peers. So a written suite with kills says that it
// needs power cuts, unless it has also failed without them.

// needs returns the header lines that a suite with these faults gains.
func (s *shrinking) needs(faults []record.TimedFault) []string {
	of := s.cfg.Suite
	cutsPower := func(f record.TimedFault) bool {
		return strings.HasPrefix(f.What, string(chaos.Kill)+" ") && !isKill(f, chaos.Process)
	}
	switch {
	case s.anyKill, !of.Can(suite.CanCutPower), slices.Contains(of.Needs, suite.CanCutPower):
		return nil
	case of.CutsPower, slices.ContainsFunc(faults, cutsPower):
		return []string{suite.NeedsPowerCuts}
	}
	return nil
}

// sameEngine returns the header line that keeps a suite on native machines, because shrinking may remove the
// faults that needed them. A line "program" stays, and does that too.
func (s *shrinking) sameEngine() []string {
	of := s.cfg.Suite
	if s.cfg.Spec.Engine == sim.NativeMachines && of.Program.Kind == program.Own && !slices.Contains(of.Needs, suite.CanIsolate) {
		return []string{suite.NeedsMachines}
	}
	return nil
}

// dropNeeds removes these lines if the failure remains when kills end only processes.
func (s *shrinking) dropNeeds(ctx context.Context) {
	tears := func(f record.TimedFault) bool { return isKill(f, chaos.Torn) }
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

// isKill reports whether a fault is a kill with this word after its peers.
func isKill(f record.TimedFault, word string) bool {
	_, ok := killWithout(f, word)
	return ok
}

// killWithout returns the line of a kill without a word that follows its peers. ok is false if it has none.
func killWithout(f record.TimedFault, word string) (line string, ok bool) {
	w := strings.Fields(f.What)
	if len(w) < 3 || w[0] != string(chaos.Kill) || !slices.Contains(w[2:], word) {
		return "", false
	}
	return strings.Join(slices.Concat(w[:2], phrase.Without(w[2:], []string{word})), " "), true
}
