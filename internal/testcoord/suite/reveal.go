package suite

import (
	"slices"

	"peerlab.example/peerlab/internal/testcoord/invariant"
)

// reveal lets expectations see log lines and the fate of sockets, if a line asks for these events. In all
// other runs, they cannot change a verdict. It also tells the crew which events of log lines it must keep.
func (c *Coordinator) reveal() {
	c.AskFor(c.suite.mentions.Asks)
	if !c.suite.mentions.Extras().Overheard {
		return
	}
	c.revealing.Do(func() {
		c.Reveal()
		if c.OnReveal != nil {
			c.OnReveal()
		}
	})
}

// NeedsTrace reports whether a line looks at traced messages. Chaos aims its faults at them, and a
// block "faults" must give the same events as the chaos from which it was written.
func (s *Suite) NeedsTrace() bool {
	isChaos := func(s *Step) bool {
		_, ok := s.Action.(*Chaos)
		return ok
	}
	return s.mentions.Extras().Traced || s.hasFaultsBlock || slices.ContainsFunc(s.Chaos, isChaos) ||
		slices.ContainsFunc(s.Invariants, (*invariant.Invariant).JudgesMessages)
}
