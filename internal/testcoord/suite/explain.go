package suite

import (
	"cmp"

	"peerlab.example/peerlab/internal/testcoord/expect"
	"peerlab.example/peerlab/internal/testcoord/record"
)

// explain explains a verdict that is not Held. unmet are the expectations of a step that has failed.
func (c *Coordinator) explain(v record.Verdict, unmet ...expect.Unmet) (out record.Explanation) {
	run := c.Record()
	if len(v.Violations) > 0 {
		v.Evidence = cmp.Or(v.Evidence, v.Violations[0].Evidence())
	}
	at := cmp.Or(v.At, run.Duration)
	switch {
	case c.Missed() > 0: // a missing event could be the cause
	case len(v.Violations) > 0:
		out = expect.Violated(run, v.Violations[0])
	default:
		out = expect.Explain(run, at, unmet...)
	}
	out.Faults, out.Evidence = expect.FaultsBefore(run, at), v.Evidence
	if len(v.Violations) > 0 {
		c.blameRouters(&out, expect.Failure{Verdict: true})
	}
	return out
}
