package record

import (
	"cmp"
	"strings"
)

// Upgrade derives the fields that a run lacks if an earlier release has saved it.
func (r *Run) Upgrade() {
	for i := range r.Steps {
		s := &r.Steps[i]
		s.Result = cmp.Or(s.Result, s.oldResult())
		s.upgrade()
	}
	for n := range r.Invariants {
		i := &r.Invariants[n]
		if i.Evidence == nil && len(i.Violations) > 0 {
			i.Evidence = i.Violations[0].Evidence()
		}
		i.Result = cmp.Or(i.Result, i.oldResult())
		i.upgrade()
	}
	for i := range r.Measures {
		m := &r.Measures[i]
		if m.Rate {
			m.Unit = PerSecond
		}
		m.Unit = cmp.Or(m.Unit, Nanoseconds)
	}
	r.Gossip.upgrade()
}

// upgrade fills in RetransmitMult for the releases that did not store it.
func (g *Gossip) upgrade() {
	switch {
	case g.Fanout == 0 || g.RetransmitMult != 0:
	case g.Profile == "local":
		g.RetransmitMult = 2
	default:
		g.RetransmitMult = 4
	}
}

// oldResult derives the Result of a step that an earlier release has saved without one. It returns
// "" unless the step is known to have been a check.
func (s *Step) oldResult() Result {
	switch {
	case s.OnlyInconclusive:
		return Inconclusive
	case s.Kind != WorkloadStep:
	case s.Status == Passed:
		return CheckPassed
	case strings.HasPrefix(s.Err, "invalid: "):
		return CheckViolated
	case strings.HasPrefix(s.Err, "unknown: "):
		return Undecided
	}
	return ""
}

func (i *Invariant) oldResult() Result {
	switch {
	case i.OK:
		return CheckPassed
	case len(i.Violations) > 0:
		return CheckViolated
	case i.OnlyInconclusive:
		return Inconclusive
	}
	return Undecided
}

func (e *Explanation) upgrade() {
	if e.Peers == nil {
		e.Peers = e.Evidence.Involved()
	}
}
