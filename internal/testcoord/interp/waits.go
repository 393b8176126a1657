package interp

import (
	"slices"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/crew"
	"peerlab.example/peerlab/internal/testcoord/expect"
	"peerlab.example/peerlab/internal/testcoord/workload"
)

// waits returns the calls in which the peers of a failed step wait, if it has timed out.
func (f *stepRunner) waits() []string {
	s := &f.rec
	switch {
	case s.FailureKind == crew.Timeout, s.FailureKind == timeLimit, workload.IsTimeout(s.FailureKind):
	case f.failure.topic.awaits && f.failure.timeout > 0 && s.Duration >= f.failure.timeout:
	case s.Kind == record.WorkloadStep && (s.OnlyInconclusive || s.FailureKind == expect.NoAnswer) && f.anyCommandTimedOut():
	default:
		return nil
	}
	if len(s.Peers) == 0 {
		return f.coord.Waits(f.coord.Names()...)
	}
	return f.coord.Waits(s.Peers...)
}

// anyCommandTimedOut reports whether an operation has timed out during the current step.
func (f *stepRunner) anyCommandTimedOut() bool {
	return slices.ContainsFunc(f.coord.Record().Operations, func(o record.Operation) bool {
		return o.TimedOut && o.Start >= f.rec.Start
	})
}
