package suite

import (
	"errors"
	"slices"

	"peerlab.example/peerlab/internal/testcoord/crew"
	"peerlab.example/peerlab/internal/testcoord/expect"
	"peerlab.example/peerlab/internal/testcoord/program"
	"peerlab.example/peerlab/internal/testcoord/record"
)

// This file tells package expect what a failure was waiting for. That package decides what routers had to
// do with it.

// blameRouters adds routers to the explanation of a failure that has just happened.
func (c *Coordinator) blameRouters(e *record.Explanation, failed expect.Failure) {
	if len(c.suite.Routers) > 0 && c.opt.Routers != nil {
		run := c.Record()
		failed.Routed, failed.Blocked = c.suite.routed(run.Peers), c.opt.Routers.Blocked()
		failed.Explain(run, e)
	}
}

// blameRoutersForStep adds routers to the explanation of the failed step.
func (f *flow) blameRoutersForStep(fail *crew.Failure) {
	if len(f.suite.Routers) == 0 || f.step.Kind == "lab" {
		return
	}
	failed := expect.Failure{Start: f.rec.Start}
	wait := func(what expect.Wait, names ...string) {
		for _, name := range names {
			if f.Awake(name) {
				failed.Waiting = append(failed.Waiting, expect.Waiter{Peer: name, For: what})
			}
		}
	}
	switch a := f.step.Action.(type) {
	case *Expect:
		for _, u := range fail.Unmet {
			wait(u.Wait(), u.Peer)
		}
	case *ExpectRule:
		if failed.Verdict = a.When != expect.Within || f.rec.Evidence != nil && f.rec.Evidence.Events != nil; !failed.Verdict {
			wait(expect.ForEffect, f.names...)
		}
	case *CommandWorkload:
		if failed.Verdict = !f.rec.Empty; f.rec.Empty {
			wait(expect.ForCommand, f.Record().FailedSince(f.rec.Start)...)
		}
	case *Retry:
		wait(expect.ForEffect, f.failedPeers()...)
		for _, u := range fail.Unmet { // their commands have passed, but with wrong answers
			wait(expect.ForEffect, u.Peer)
		}
	case hasCommand:
		if a.command().Mode != crew.MustFail {
			wait(expect.ForCommand, f.failedPeers()...)
		}
	case *Script:
		wait(expect.ForCommand, f.failedPeers()...)
	}
	f.blameRouters(&f.rec.Explanation, failed)
}

// failedPeers returns the peers of the step whose latest command has failed.
func (f *flow) failedPeers() []string {
	failed := f.Record().FailedSince(f.rec.Start)
	return slices.DeleteFunc(failed, func(name string) bool { return !slices.Contains(f.names, name) })
}

// blameRoutersForStart adds routers to the error of peers that did not become ready.
func (c *Coordinator) blameRoutersForStart(err error) {
	if fail, ok := errors.AsType[*crew.Failure](err); ok {
		failed, e := expect.Failure{}, record.Explanation{}
		for _, name := range c.Select(c.suite.Starting(), func(s expect.Status) bool { return !s.Up }) {
			failed.Waiting = append(failed.Waiting, expect.Waiter{Peer: name, For: expect.ForCommand})
		}
		c.blameRouters(&e, failed)
		fail.Details = append(e.Lines(), fail.Details...)
	}
}

var errUnreachable = errors.New(`no member can reach one behind a router; to go on anyway, write "?" before the line`)

// joinsBehindRouter reports whether the step must pass, and makes peerlab's own program a member behind a
// router. Such a step fails, because all that follows would fail in less obvious ways.
func (f *flow) joinsBehindRouter() bool {
	a, ok := f.step.Action.(hasCommand)
	if !ok || f.suite.Program.Kind != program.Own || !slices.ContainsFunc(f.names, f.suite.hasRouter) {
		return false
	}
	return a.command().Mode == crew.MustPass && slices.Contains([]string{"init", "member join"}, a.command().Name)
}
