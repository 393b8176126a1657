package interp

import (
	"context"
	"errors"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// Live runs lines that people type while a suite runs, as if the suite continued with them. Only one
// goroutine may use it.
type Live struct {
	// Visiting is set if the user has only joined a run and will leave before it ends. Invariants
	// and cleanup blocks are then rejected, because they run at the end.
	Visiting bool

	runner *stepRunner
}

// Live returns a Live. tell receives the steps, which are not part of the record.
func (c *Coordinator) Live(tell func(record.Change)) Live {
	f := c.newStepRunner(false)
	f.onLiveChange = tell
	return Live{runner: f}
}

// Run runs a line or a whole block, and reports whether all steps passed. If the text has mistakes,
// nothing runs, and the error describes them. Steps in the background continue when Run returns.
// Invariants and cleanup blocks are only queued, and run at the end of the run.
func (l Live) Run(ctx context.Context, text string) (passed bool, err error) {
	c := l.runner.coord
	// ParseMore extends the current suite in place, so before must be a copy. forget undoes the
	// parsing.
	before, extended := *c.suite.Current(), c.suite.Current()
	forget, err := c.suite.ParseMore(text)
	if err == nil && l.Visiting && countEndChecks(extended) > countEndChecks(&before) {
		err = errors.New("this line is evaluated at the end of a run; add it to the suite, or use \"expect\"")
	}
	if err == nil && l.Visiting && !c.opt.Trace && c.suite.Mentions.Extras().CountsTraced {
		err = errors.New("this run is too large to trace messages for the prompt; add the line to the suite")
	}
	if err == nil {
		err = c.prepareAdded()
	}
	if err != nil {
		forget()
		return false, err
	}
	c.enableLogEvents()
	c.addEndChecks(context.WithoutCancel(ctx), &before, extended, func() {})
	c.stepsRun.Store(0)
	// Cancel the steps if ctx ends during this call, but let background steps outlive it.
	running, cancel := context.WithCancelCause(context.WithoutCancel(ctx))
	defer context.AfterFunc(ctx, func() { cancel(context.Cause(ctx)) })()
	return l.runner.steps(running, extended.Steps), nil
}

// Close waits for the steps in the background, and reports whether all passed. If cut is set, it
// interrupts them.
func (l Live) Close(cut bool) bool { return len(l.runner.endJobs(cut)) == 0 }

// Record returns the run so far.
func (l Live) Record() *record.Run { return l.runner.coord.Record() }

// Waiting returns what the run is waiting for.
func (l Live) Waiting() []string { return l.runner.coord.Waiting() }

// Snapshot reads the current value of subject at all peers. subject is a command or a metric,
// written as after "expect all agree on". For anything else, Snapshot returns nil.
func (l Live) Snapshot(ctx context.Context, subject string) []record.Reading {
	c := l.runner.coord
	forget, err := c.suite.ParseMore("expect all agree on " + subject)
	defer forget()
	if err != nil {
		return nil
	}
	e, ok := c.suite.Current().Steps[0].Action.(*suite.ExpectRule)
	if !ok {
		return nil
	}
	names := c.Servers()
	probes, err := c.bindProbes(e.Probe, names, c.Variable)
	if err != nil {
		return nil
	}
	return c.evaluator.Snapshot(ctx, names, probes)
}
