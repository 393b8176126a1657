package suite

import (
	"slices"

	"peerlab.example/peerlab/internal/testcoord/invariant"
)

// NeedsTrace reports whether the run must trace messages. Besides checks, chaos needs them to time
// its faults. A "faults" block needs them too, so that it produces the same events as the chaos run
// from which it was generated.
func (s *Suite) NeedsTrace() bool {
	isChaos := func(s *Step) bool {
		_, ok := s.Action.(*Chaos)
		return ok
	}
	return s.Mentions.Extras().Traced || s.hasFaultsBlock || slices.ContainsFunc(s.Chaos, isChaos) ||
		slices.ContainsFunc(s.Invariants, (*invariant.Invariant).ChecksMessages)
}
