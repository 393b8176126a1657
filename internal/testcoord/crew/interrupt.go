package crew

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"peerlab.example/peerlab/internal/chaos"
)

// This file kills peers in the middle of their start or their graceful shutdown.

// InterruptStart starts a peer that is down, and kills it after a delay. The start includes the
// init command, as in RestartAfterFault. If the start finishes first, the peer keeps running, and
// hit is false.
func (c *Crew) InterruptStart(ctx context.Context, name string, after time.Duration, how chaos.KillOptions) (hit bool, err error) {
	init := c.initOf(name)
	i, err := c.powerOn(ctx, name)
	if err != nil {
		return false, err
	}
	c.mu.Lock()
	i.init = init // so that the next start repeats it, even if this one is killed
	c.mu.Unlock()
	return c.interrupt(i, chaos.Starting, after, how, func() error {
		if err := c.awaitStart(ctx, i); err != nil {
			return err
		}
		return c.rejoin(ctx, name, init, after) // adds the delay to its timeout, so that the kill comes first
	})
}

// InterruptStop begins a graceful shutdown, and kills the peer after a delay. If the shutdown
// finishes first, hit is false.
func (c *Crew) InterruptStop(name string, after time.Duration, how chaos.KillOptions) (hit bool, err error) {
	err = c.eachRunning([]string{name}, func(i *instance) (err error) {
		hit, err = c.interrupt(i, chaos.Stopping, after, how, func() error { return c.stopForFault(i) })
		return err
	})
	return hit, err
}

// interrupt calls run, which performs a start or a stop, and kills the instance if run has not
// returned after the delay. With how.Writing, it first stalls one of the peer's goroutines where
// that changes a file. Its work is unfinished, so the kill then happens even if run has succeeded.
func (c *Crew) interrupt(
	i *instance, phase chaos.Phase, after time.Duration, how chaos.KillOptions, run func() error,
) (hit bool, err error) {
	var failure error
	var paused atomic.Bool
	if how.Writing { // the goroutine stays where it is until the kill
		key := uint64(after) + uint64(c.Number(i.peer.Name)) //nolint:gosec // a seed for where to stall; overflow is harmless
		s := Stall{Key: key, Length: after + time.Second, Writing: true}
		if end := c.stall(i, s, func(string) { paused.Store(true) }); end != nil {
			defer end()
		}
	}
	over := make(chan struct{})
	c.group.Go(func() {
		defer close(over)
		failure = run()
	})
	// There is no kill if run finishes in time, unless it succeeds and leaves a goroutine paused.
	// There is also none if the process has already exited.
	finishedInTime := closedWithin(over, after)
	spared := finishedInTime && (failure != nil || !paused.Load())
	if spared || !c.markInterrupted(i, phase) {
		<-over
		return false, failure
	}
	err = c.kill(i, c.signalFor(how), how.Silent)
	<-over // its failure is the effect of the kill
	return true, err
}

// markInterrupted marks an instance as killed, even if it was asked to stop. It returns false if
// the process has already exited.
func (c *Crew) markInterrupted(i *instance, phase chaos.Phase) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if isClosed(i.ended) || isClosed(i.process.Done()) {
		return false
	}
	i.Interrupted = string(phase)
	i.endedBy = "" // so that "kill" replaces "stop"
	i.expectEnd("kill")
	return true
}

// lateHelloGrace is how long the crew waits after it has killed a peer that had not yet connected
// to the coordinator. The peer's first message, the Hello, may still be on the way, and must not be
// taken for that of its next process.
const lateHelloGrace = 100 * time.Millisecond

// Took returns how long the peer's latest start or stop took. A start includes the init command,
// but not the time between becoming ready and init. If the peer has never stopped, Took guesses one
// second for a stop.
func (c *Crew) Took(name string, phase chaos.Phase) time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, i := range slices.Backward(c.peers[name].lives) {
		switch {
		case phase == chaos.Starting && isClosed(i.up) && i.Interrupted != string(phase):
			return i.Ready - i.From + i.initTook
		case phase == chaos.Stopping && i.End == "stop":
			return i.To - i.stopAskedAt
		}
	}
	if phase == chaos.Stopping {
		return time.Second
	}
	return 0
}
