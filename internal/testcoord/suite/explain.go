package suite

import (
	"cmp"
	"slices"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/expect"
)

// topic is what a line is about.
type topic struct {
	members bool // it is about members, and not about an application
	awaits  bool // it waits for a state, so it fails long after its cause
}

// explain explains a verdict that is not Held.
func (c *Coordinator) explain(v record.Verdict, about topic) record.Explanation {
	var unmet []expect.Unmet
	if len(v.Violations) > 0 {
		first := v.Violations[0]
		v.At, v.Evidence, unmet = cmp.Or(v.At, first.At), cmp.Or(v.Evidence, first.Evidence()), expect.Violated(first)
	}
	return c.explainAt(v, about, v.Evidence.Involved(), unmet)
}

// explainStep explains why the current step has failed. unmet are its expectations, if it has any.
func (f *flow) explainStep(unmet []expect.Unmet) record.Explanation {
	peers := append(phrase.Each(unmet, func(u expect.Unmet) string { return u.Peer }), f.rec.Evidence.Involved()...)
	if len(peers) == 0 {
		peers = slices.DeleteFunc(f.coord.Record().FailedSince(f.rec.Start), func(p string) bool { return !slices.Contains(f.names, p) })
	}
	if len(peers) == 0 {
		peers = f.names
	}
	return f.coord.explainAt(record.Verdict{At: f.brokenAt, Evidence: f.rec.Evidence}, f.topic, peers, unmet)
}

// explainAt explains a failure at some peers.
func (c *Coordinator) explainAt(v record.Verdict, about topic, peers []string, unmet []expect.Unmet) record.Explanation {
	run := c.Record()
	moment := cmp.Or(v.At, v.Evidence.Complete(), run.Duration)
	out := c.Facts(run, moment, slices.Compact(slices.Sorted(slices.Values(peers))))
	out.Evidence, out.AboutMembers = v.Evidence, about.members
	if about.awaits && v.At == 0 {
		out.LastChange = run.LastChange(moment, about.members)
	}
	if v.Evidence != nil && v.Evidence.Subject != "" {
		timeline := run.Timeline(out)
		if out.Timeline = timeline.Lines(); out.Timeline != nil && c.Missed() > 0 {
			out.Timeline = append(out.Timeline, "note    faults may be missing, because the run has lost events")
		}
		if !v.Evidence.Described {
			out.States = timeline.States
		}
	}
	if len(unmet) > 0 && c.Missed() == 0 { // a missing event could be the cause
		causes := expect.Explain(run, moment, unmet...)
		out.Causes, out.Parts = causes.Causes, causes.Parts
	}
	return out
}
