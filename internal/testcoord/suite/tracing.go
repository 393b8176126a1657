package suite

import (
	"slices"

	"peerlab.example/peerlab/internal/testcoord/invariant"
)

// NeedsTrace reports whether peerlab must trace messages, that is, record an event for each message
// between peers. Checks may count these events, and chaos uses them to time its faults. A "faults"
// block replays a chaos run, so it traces too, in order to produce the same events.
func (s *Suite) NeedsTrace() bool {
	isChaos := func(s *Step) bool {
		_, ok := s.Action.(*Chaos)
		return ok
	}
	return s.Mentions.Extras().Traced || s.hasFaultsBlock || slices.ContainsFunc(s.Chaos, isChaos) ||
		slices.ContainsFunc(s.Invariants, (*invariant.Invariant).ChecksMessages)
}
