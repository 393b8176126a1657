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

// backgroundStep is a step that was started with "&".
type backgroundStep struct {
	line   int
	cancel context.CancelCauseFunc
	good   chan bool // receives whether the step passed
}

// background starts the current step. It returns when the step has sent its commands, and calls
// ended when the step is over.
func (f *stepRunner) background(ctx context.Context, ended func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	in := f.nested()
	in.depth = f.depth
	j := &backgroundStep{line: f.step.Line, cancel: cancel, good: make(chan bool, 1)}
	*f.jobs = append(*f.jobs, j)
	begun, begin := context.WithCancel(context.Background())
	in.begun = begin
	in.write(record.Change{Step: &in.rec})
	go func() { // endJobs waits for this goroutine
		defer cancel(nil)
		good := in.end(ctx, in.runAction(ctx))
		ended()
		begin()
		j.good <- good
	}()
	<-begun.Done()
	if f.coord.opt.Late != nil {
		// In the deterministic simulation, the coordinator's work takes no time. Steps of the same
		// length would end at the same moment, and Go orders such timers randomly.
		time.Sleep(time.Nanosecond)
	}
	f.lastPeers = in.lastPeers
}

func (f *stepRunner) runWait(ctx context.Context) error {
	failed := f.endJobs(false)
	if len(failed) == 0 {
		return context.Cause(ctx)
	}
	return failedJobs(failed)
}

// failedJobs is the error of "wait". It has the lines of the background steps that failed. These steps
// count as the failures, so "wait" counts as skipped.
type failedJobs []string

func (lines failedJobs) Error() string {
	return fmt.Sprintf("%s in the background failed: %s", phrase.Counted(len(lines), "step"), phrase.List(lines))
}

// endJobs waits for the background steps, and returns the lines of those that failed. If cut is set,
// it interrupts them.
func (f *stepRunner) endJobs(cut bool) (failed []string) {
	for _, j := range *f.jobs {
		if cut {
			j.cancel(crew.ErrOther)
		}
	}
	for _, j := range *f.jobs {
		if good := <-j.good; !good { // the job also ends when its context ends
			failed = append(failed, fmt.Sprint("line ", j.line))
		}
	}
	*f.jobs = nil
	return failed
}

// Waiting returns what the run is waiting for: names of peers, and line numbers of steps if a step
// waits for them.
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
