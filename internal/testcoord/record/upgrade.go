package record

import "cmp"

// Upgrade derives the fields that a run lacks if an earlier release has saved it.
func (r *Run) Upgrade() {
	for i := range r.Steps {
		s := &r.Steps[i]
		if s.Empty {
			s.Result = cmp.Or(s.Result, Empty)
		}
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
}

func (i *Invariant) oldResult() Result {
	switch {
	case i.OK:
		return Held
	case len(i.Violations) > 0:
		return Broken
	case i.Empty:
		return Empty
	}
	return Undecided
}

func (e *Explanation) upgrade() {
	if e.Peers == nil {
		e.Peers = e.Evidence.Involved()
	}
}
