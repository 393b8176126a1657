package crew

import (
	"cmp"
	"context"
	"slices"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
)

// A job is a peer that runs to completion, such as a migration. It never takes commands. Its start
// is over when it has exited with status 0, and any other exit is a crash.

// jobDone is instance.endedBy for a job that has succeeded. Unlike "stop", the record does not take
// it for a fault, which would excuse the other peers for the rest of the run.
const jobDone = "done"

// jobTimeout limits a job, unless Options.StepTimeout is longer.
const jobTimeout = 5 * time.Minute

func (c *Crew) isJob(name string) bool { return slices.Contains(c.opt.Jobs, name) }

// WithoutJobs is like Present, but leaves out the jobs, and other peers that have finished.
func (c *Crew) WithoutJobs() []string {
	return slices.DeleteFunc(phrase.Without(c.Present(), c.opt.Jobs), c.hasFinished)
}

func (c *Crew) hasFinished(name string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	i := c.peers[name].instance
	return i != nil && i.endedBy == jobDone
}

// noteJobDone is called when an instance has ended. The caller holds the lock.
func (c *Crew) noteJobDone(i *instance) {
	succeeded := i.endedBy == "" && i.exitStatus() == ""
	if succeeded && (c.isJob(i.Peer) || c.onlyOnFailure(i.Peer) && c.opt.Unprobed(i.Peer)) {
		i.endedBy, i.Ready = jobDone, cmp.Or(i.Ready, c.Now())
	}
}

// awaitJob waits until a job has ended.
func (c *Crew) awaitJob(ctx context.Context, i *instance) error {
	limit := max(jobTimeout, c.opt.StepTimeout)
	select {
	case <-i.ended:
		if i.endedBy != jobDone {
			return endedError{i}
		}
		noteReady(i.peer.machine)
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-time.After(limit):
		return &record.Verdict{
			Summary: i.Peer + " did not finish within " + phrase.Duration(limit) + "; raise --step-timeout to wait longer",
			Kind:    notReady,
			Details: append(c.Waits(i.Peer), c.tail(i.process)...),
		}
	}
}
