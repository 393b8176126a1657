package interp

import (
	"slices"

	"peerlab.example/peerlab/internal/record"
)

// applyStrict is the only place where the line "strict" changes a verdict. In a strict suite, the first
// gap with a record.Gap.Strict fails a check that has held or was inconclusive. Otherwise such gaps
// stay warnings.
func (c *Coordinator) applyStrict(v record.Verdict) record.Verdict {
	i := slices.IndexFunc(v.Gaps, record.Gap.IsStrict)
	if !c.suite.Strict || i < 0 || v.Result != record.Held && v.Result != record.Empty {
		return v
	}
	v.Result, v.Kind, v.Summary = record.Broken, v.Gaps[i].Strict, v.Gaps[i].Text
	if v.Evidence == nil {
		v.Evidence = &record.Evidence{Peers: v.Gaps[i].Peers}
	}
	v.Gaps = slices.Concat(v.Gaps[:i], v.Gaps[i+1:])
	return v
}
