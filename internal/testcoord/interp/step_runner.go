package interp

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"

	"peerlab.example/peerlab/internal/lib/sleep"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/crew"
	"peerlab.example/peerlab/internal/testcoord/suite"
	"peerlab.example/peerlab/internal/testcoord/words"
)

// stepRunner runs steps in sequence. Each parallel branch and each background step has its own.
type stepRunner struct {
	coord        *Coordinator
	vars         words.Vars         // the variables, with those of the enclosing blocks
	lastPeers    []string           // the peers of the latest step that named peers
	depth        int                // the number of enclosing blocks
	round        string             // the rounds of the enclosing repeats
	jobs         *[]*backgroundStep // the background steps that the stepRunner has not waited for
	branch       *parallelBranch    // the branch of the enclosing parallel block, or nil
	keepGoing    bool
	onLiveChange func(record.Change) // set only at the interactive prompt; replaces the record

	// These fields belong to the current step.
	step    *suite.Step
	rec     record.Step    // its entry in the record
	names   []string       // its peers, if it has any
	trace   crew.Trace     // the details that it shows besides its result
	verdict record.Verdict // its verdict, if it has one
	failure failureInfo    // what it has noted to explain a failure
	// signalStarted is called by a step once it is under way, for example when it has sent its
	// commands. If the step runs in the background, the next step starts only then.
	signalStarted func()
}

func (c *Coordinator) newStepRunner(keepGoing bool) *stepRunner {
	return &stepRunner{coord: c, vars: c.Variable, jobs: &[]*backgroundStep{}, keepGoing: keepGoing, signalStarted: func() {}}
}

// nested returns a stepRunner for the steps of a block.
func (f *stepRunner) nested() *stepRunner {
	in := *f
	in.depth++
	in.trace = crew.Trace{}
	return &in
}

// steps runs steps until the first failure, or all of them with keepGoing. It reports whether all
// passed. An inconclusive step counts as passed, with the exceptions that end describes.
func (f *stepRunner) steps(ctx context.Context, steps []*suite.Step) bool {
	allPassed := true
	for i, s := range steps {
		if f.coord.stepsRun.Load() > f.coord.maxRuns() {
			return false // do not record the remaining steps
		}
		if skipsRemaining(ctx, allPassed) {
			f.skip(steps[i:])
			return false
		}
		ok := f.runStep(ctx, s)
		died := f.coord.ReportDeaths()
		allPassed = allPassed && ok && !died
		if !allPassed && !f.keepGoing {
			f.skip(steps[i+1:])
			return false
		}
	}
	return allPassed
}

// maxRuns returns how many steps the suite may run.
func (c *Coordinator) maxRuns() int64 { return int64(suite.MaxRuns * words.Scale(len(c.suite.Peers))) }

// skipsRemaining reports whether to skip the next steps, because ctx has ended.
func skipsRemaining(ctx context.Context, passed bool) bool {
	if sleep.TimedOut(ctx) {
		return !passed // if all steps so far have passed, the next one must fail with the timeout
	}
	return ctx.Err() != nil
}

// runStep runs a step, a block or the heading of a section, and reports whether it passed.
func (f *stepRunner) runStep(ctx context.Context, s *suite.Step) bool {
	f.begin(s)
	if n, most := f.coord.stepsRun.Add(1), f.coord.maxRuns(); n > most {
		if n == most+1 { // only one of several branches reports it
			f.end(ctx, fmt.Errorf("step limit reached (%d)", most))
		}
		return false
	}
	if section, ok := s.Action.(*suite.Section); ok {
		// The faults of "lab chaos … between steps" end at the last section.
		if between := f.coord.between; between != nil && s == between.Last {
			between.end(false) // wait for them, and do not interrupt them
		}
		f.coord.beginSection(section.Title)
		return true
	}
	// Skip the step unless all its conditions, such as [sim] or [!linux], are true.
	for _, cond := range s.Conditions {
		if holds := slices.Contains(f.coord.opt.Facts, cond.Name) != cond.Not; !holds {
			f.skipStep("not " + cond.String() + " here")
			return true
		}
	}
	if len(s.Body) > 0 {
		return f.runBlock(ctx, s)
	}
	return f.runLine(ctx, s)
}

func (f *stepRunner) runBlock(ctx context.Context, s *suite.Step) bool {
	f.write(record.Change{Block: &f.rec})
	switch a := s.Action.(type) {
	case *suite.Parallel:
		return f.runParallel(ctx, s.Body)
	case *suite.Repeat:
		return f.runRepeat(ctx, a, s.Body)
	}
	return f.nested().steps(ctx, s.Body) // a branch or a cleanup
}

// runLine runs a step without a body. One in the background counts as passed until a "wait".
func (f *stepRunner) runLine(ctx context.Context, s *suite.Step) bool {
	if err := f.pause(ctx); err != nil {
		return f.end(ctx, err)
	}
	if err := context.Cause(ctx); err != nil {
		return f.end(ctx, err)
	}
	leave := f.coord.between.enter(ctx, s) // does nothing if between is nil
	f.rec.Start, f.rec.Status = f.coord.Now(), record.Running
	if s.Background {
		f.background(ctx, leave)
		return true
	}
	defer leave()
	f.write(record.Change{Step: &f.rec})
	return f.end(ctx, f.runAction(ctx))
}

// runAction chooses the peers of the current step, binds its variables, and runs its action.
func (f *stepRunner) runAction(ctx context.Context) (err error) {
	defer f.coord.running.add(f.step)()
	vars := f.vars
	if peers := f.step.Peers; peers != nil {
		names, release, err := f.peers(ctx, *peers)
		if err != nil || len(names) == 0 {
			return err
		}
		defer release()
		f.names = names
		vars = f.varsAt(f.names[0]) // arguments that differ between peers are bound again
	}
	a, err := words.BindAll(f.step.Action, vars)
	if err != nil {
		return err
	}
	if f.step.Is(suite.UsesPeers) {
		release, err := f.coord.faults.Use(ctx, f.names)
		if err != nil {
			return err
		}
		defer release()
	}
	if f.step.Is(suite.ChangesLab) && !f.step.Is(suite.OnlyWaits) {
		// The step may take peers down or bring them back, so update the list of those that are
		// down both before and after it. With nil, no further peers count as down meanwhile.
		defer f.coord.faults.Changing(nil)()
	}
	err = f.run(ctx, a)
	if err == nil && f.joinsBehindRouter() { // fail now, since later steps would fail obscurely
		return errUnreachable
	}
	return err
}

// pause calls RunOptions.Before, which can wait for a person.
func (f *stepRunner) pause(ctx context.Context) error {
	if f.coord.opt.Before == nil || f.onLiveChange != nil {
		return nil
	}
	f.coord.before.Lock()
	defer f.coord.before.Unlock()
	if err := context.Cause(ctx); err != nil { // the run ended while another branch was paused
		return err
	}
	return f.coord.opt.Before(ctx, f.rec)
}

// forEachPeer calls a function once for each peer of the step, all at the same time. Each call gets
// its own stepRunner. It returns the first error.
func (f *stepRunner) forEachPeer(run func(sub *stepRunner, i int) error) error {
	runners, errs := make([]*stepRunner, len(f.names)), make([]error, len(f.names))
	var running sync.WaitGroup
	for i := range f.names {
		runners[i] = f.nested()
		running.Go(func() { errs[i] = run(runners[i], i) })
	}
	running.Wait()
	var failed []string
	for i, at := range runners {
		if errs[i] != nil {
			failed = append(failed, f.names[i])
		}
		if errs[i] == nil || len(failed) <= crew.FailuresShown {
			f.trace.Add(at.trace)
		}
	}
	f.trace.NameUnshown(failed)
	return cmp.Or(errs...)
}

// varsAt returns the variables, with $SELF and $I for a peer.
func (f *stepRunner) varsAt(name string) words.Vars {
	return words.AtPeer(name, f.coord.Number(name), f.vars)
}
