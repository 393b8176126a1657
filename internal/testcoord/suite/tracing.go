package suite

import (
	"slices"

	"peerlab.example/peerlab/internal/testcoord/invariant"
)

// NeedsTrace reports whether a line looks at traced messages. Chaos aims its faults at them, and a
// block "faults" must give the same events as the chaos from which it was written.
func (s *Suite) NeedsTrace() bool {
	isChaos := func(s *Step) bool {
		_, ok := s.Action.(*Chaos)
		return ok
	}
	return s.Mentions.Extras().Traced || s.hasFaultsBlock || slices.ContainsFunc(s.Chaos, isChaos) ||
		slices.ContainsFunc(s.Invariants, (*invariant.Invariant).ChecksMessages)
}
