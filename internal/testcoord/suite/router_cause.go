package suite

import (
	"errors"
	"slices"

	"peerlab.example/peerlab/internal/testcoord/crew"
	"peerlab.example/peerlab/internal/testcoord/expect"
	"peerlab.example/peerlab/internal/testcoord/program"
	"peerlab.example/peerlab/internal/testcoord/record"
)

// This file finds the peers for which a failed step has waited. Package expect decides what routers had to
// do with it.

// blameRouters adds routers to the explanation of the failed step, if they have caused the failure.
func (f *flow) blameRouters(run *record.Run, fail *crew.Failure) {
	if len(f.suite.Routers) == 0 || f.opt.Routers == nil {
		return
	}
	failed := expect.Failure{Start: f.rec.Start, Unmet: f.waiting(run, fail), Joins: f.joins()}
	failed.Unmet = slices.DeleteFunc(failed.Unmet, func(u expect.Unmet) bool { return !f.awake(u.Peer) })
	f.rec.Prepend(expect.AtRouters(run, failed, f.suite.routed(run.Peers), f.opt.Routers.Blocked()))
}

// waiting returns the peers at which something did not happen that the failed step needs.
func (f *flow) waiting(run *record.Run, fail *crew.Failure) (out []expect.Unmet) {
	var names []string
	switch a := f.step.Action.(type) {
	case *Expect:
		return slices.Clone(fail.Unmet)
	case *ExpectRule:
		if a.When == expect.Within && f.rec.Evidence == nil {
			names = f.names
		}
	case *CommandWorkload:
		if f.rec.Empty {
			names = run.FailedSince(f.rec.Start)
		}
	case *Retry:
		for _, u := range fail.Unmet { // its own commands have given the wrong answers
			names = append(names, u.Peer)
		}
		names = append(names, f.failedPeers(run)...)
	case hasCommand:
		if a.command().Mode != crew.MustFail {
			names = f.failedPeers(run)
		}
	case *Script:
		names = f.failedPeers(run)
	}
	for _, name := range names {
		out = append(out, expect.Unmet{Peer: name})
	}
	return out
}

// failedPeers returns the peers of the step whose latest command has failed.
func (f *flow) failedPeers(run *record.Run) []string {
	return record.Without(f.names, record.Without(f.names, run.FailedSince(f.rec.Start)))
}

var errUnreachable = errors.New(`other members cannot reach a member behind a router; to go on all the same, write "?" before the line`)

// joins reports whether the step makes a peer behind a router a member of peerlab's own program, and must
// pass. Such a step fails, because all that follows would fail in less obvious ways.
func (f *flow) joins() bool {
	a, ok := f.step.Action.(hasCommand)
	if !ok || f.suite.Program.Kind != program.Own || len(f.suite.routed(f.names)) == 0 {
		return false
	}
	return a.command().Mode == crew.MustPass && slices.Contains([]string{"init", "member join"}, a.command().Name)
}
