package interp

import (
	"context"
	"fmt"
	"slices"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/crew"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// backgroundStep is a step that was started with "&". As in a shell, it is also called a job.
type backgroundStep struct {
	line   int // its line number in the suite
	cancel context.CancelCauseFunc
	passed chan bool
}

// background starts the current step in a goroutine. It returns as soon as the step signals that it
// is under way, for example when it has sent its commands. It calls ended when the step is over.
func (f *stepRunner) background(ctx context.Context, ended func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	sub := f.nested()
	sub.depth = f.depth // it needs its own runner, but is not inside a block
	j := &backgroundStep{line: f.step.Line, cancel: cancel, passed: make(chan bool, 1)}
	*f.jobs = append(*f.jobs, j)
	started, signalStarted := context.WithCancel(context.Background())
	sub.signalStarted = signalStarted
	sub.write(record.Change{Step: &sub.rec})
	go func() { // endJobs waits for this goroutine
		defer cancel(nil)
		passed := sub.end(ctx, sub.runAction(ctx))
		ended()
		signalStarted() // in case the step has ended without that signal
		j.passed <- passed
	}()
	<-started.Done()
	if f.coord.opt.Late != nil {
		// Late is set only in the deterministic simulation, where the coordinator's work takes no
		// time. Two steps of the same length would end at the same moment, and Go orders such
		// timers randomly. So let each step start a nanosecond later.
		time.Sleep(time.Nanosecond)
	}
	f.lastPeers = sub.lastPeers // for "others" in the next step
}

// runWait runs the step "wait", which waits for all background steps.
func (f *stepRunner) runWait(ctx context.Context) error {
	failed := f.endJobs(false)
	if len(failed) == 0 {
		return context.Cause(ctx)
	}
	return failedJobs(failed)
}

// failedJobs is the error of "wait". It has the lines of the background steps that failed. These
// steps count as the failures, so "wait" counts as skipped.
type failedJobs []string

func (lines failedJobs) Error() string {
	return fmt.Sprintf("%s in the background failed: %s", phrase.Counted(len(lines), "step"), phrase.List(lines))
}

// endJobs waits for the background steps, and returns the lines of those that failed.
func (f *stepRunner) endJobs(interrupt bool) (failed []string) {
	for _, j := range *f.jobs {
		if interrupt {
			j.cancel(crew.ErrOtherStepFailed)
		}
	}
	for _, j := range *f.jobs {
		if passed := <-j.passed; !passed { // the job also ends when its context ends
			failed = append(failed, fmt.Sprint("line ", j.line))
		}
	}
	*f.jobs = nil
	return failed
}

// Waiting returns what the run is waiting for: the names of busy peers and, while a step such as
// "wait" is blocked on other steps, the line numbers of these.
func (c *Coordinator) Waiting() []string {
	out := c.Crew.Waiting()
	waiting := func(s *suite.Step) bool { return s.Is(suite.Waits) }
	if running := c.running.all(); slices.ContainsFunc(running, waiting) {
		for _, s := range slices.DeleteFunc(running, waiting) {
			out = append(out, fmt.Sprint("line ", s.Line))
		}
	}
	return out
}
