package crew

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
)

// This file starts peers, and waits until they take commands. A peer that contains peerlab must
// first attach, that is, connect to the coordinator. Each start creates an instance, which stands
// for the peer until it ends.

// DefaultStartTimeout limits the start of a peer, unless the options set another limit.
const DefaultStartTimeout = 30 * time.Second

// Start starts peers and waits until all take commands. The first failure ends the wait.
func (c *Crew) Start(ctx context.Context, names []string) error {
	ctx, stop := c.untilDeath(ctx, names)
	defer stop()
	for len(names) > 0 {
		first := c.firstWave(names)
		if err := c.startWave(ctx, first); err != nil {
			if death, ok := errors.AsType[endedError](context.Cause(ctx)); ok {
				return death
			}
			return err
		}
		names = phrase.Without(names, first)
	}
	return nil
}

// deathGrace is how long a start goes on after a peer that was ready has died. The others may be
// waiting for that peer. If they are not, they can finish, and the user can inspect them.
const deathGrace = 5 * time.Second

// untilDeath returns a context that ends deathGrace after one of the peers has become ready and died.
func (c *Crew) untilDeath(ctx context.Context, names []string) (_ context.Context, stop func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	watch := func(onDeath func(*instance)) {
		c.mu.Lock()
		defer c.mu.Unlock()
		for _, name := range names {
			c.peers[name].onDeath = onDeath
		}
	}
	watch(func(i *instance) { time.AfterFunc(deathGrace, func() { cancel(endedError{i}) }) })
	return ctx, func() {
		watch(nil)
		cancel(nil)
	}
}

// startWithin starts peers in parallel. If they are not ready within limit, the error lists those
// that are missing. Jobs have their own timeout.
func (c *Crew) startWithin(ctx context.Context, names []string, limit time.Duration) error {
	starting, each := errgroup.WithContext(ctx)
	limited, stop := context.WithTimeout(each, limit)
	defer stop()
	errs := make([]error, len(names))
	for n, name := range names {
		starting.Go(func() error {
			if c.isJob(name) {
				return c.startPeer(each, name)
			}
			errs[n] = c.startPeer(limited, name)
			return errs[n]
		})
	}
	err := starting.Wait()
	if errors.Join(errs...) == nil || ctx.Err() != nil || !errors.Is(limited.Err(), context.DeadlineExceeded) {
		return err
	}
	return c.startTimeoutError(names, errs, limit)
}

// startTimeoutError returns the error for the peers that did not start in time. errs has the result of each name.
func (c *Crew) startTimeoutError(names []string, errs []error, limit time.Duration) error {
	var missing, details []string
	attached := true // false if a peer that should attach has not
	for n, name := range names {
		if errs[n] == nil {
			continue
		}
		i := c.instanceOf(name)
		attached = attached && (isClosed(i.up) || !c.opt.Program.Attaches())
		if missing = append(missing, name); len(missing) > namesShown {
			continue
		}
		for _, line := range c.tail(i.process) {
			details = append(details, name+" | "+line)
		}
		if f, ok := errors.AsType[*record.Verdict](errs[n]); ok {
			details = append(details, name+": "+f.Summary)
		}
		details = append(details, c.listenDetails(name)...)
	}
	details = append(c.Waits(missing...), details...)
	if !attached {
		return &record.Verdict{Summary: c.notAttached(missing), Kind: notAttached, Details: details}
	}
	return &record.Verdict{
		Summary: fmt.Sprintf("not ready within %s: %s", phrase.Duration(limit), shortList(missing)),
		Kind:    notReady,
		Details: details,
	}
}

func (c *Crew) instanceOf(name string) *instance {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.peers[name].instance
}

func (c *Crew) startPeer(ctx context.Context, name string) error {
	measured := c.measureStart(c.peer(name))
	i, err := c.powerOn(ctx, name)
	if err != nil {
		return err
	}
	if err = c.awaitStart(ctx, i); err == nil {
		measured()
	}
	return err
}

// powerOn plugs in the machine of a peer, and starts its process.
func (c *Crew) powerOn(ctx context.Context, name string) (i *instance, err error) {
	c.claimAddress(c.peer(name))
	if err = c.plugIn(c.peer(name)); err == nil {
		i, err = c.launch(ctx, name)
	}
	if err != nil {
		return nil, fmt.Errorf("start %s: %w", name, err)
	}
	return i, nil
}

// awaitStart waits until an instance takes commands, or has ended. An end is an error, unless the
// peer has finished its work, or stays down because a fault has corrupted its data.
func (c *Crew) awaitStart(ctx context.Context, i *instance) error {
	if c.isJob(i.Peer) {
		return c.awaitJob(ctx, i)
	}
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	c.group.Go(func() {
		select {
		case <-i.ended:
			stop()
		case <-ctx.Done():
		}
	})
	err := c.awaitReady(ctx, i)
	switch {
	case err == nil || !isClosed(i.ended):
		return err
	case i.endedBy == jobDone:
		noteReady(i.peer.machine)
		return nil
	case i.endedBy == staysDown:
		return nil
	}
	return endedError{i}
}

// endedError is returned for an instance that has ended during a start.
type endedError struct{ *instance }

func (e endedError) Error() string { return e.peer.Name + " " + e.outcome }

// awaitReady waits until an instance takes commands.
func (c *Crew) awaitReady(ctx context.Context, i *instance) error {
	attaches := c.opt.Program.Attaches()
	if attaches {
		select {
		case <-i.up:
		case <-ctx.Done():
			if !isClosed(i.up) {
				return context.Cause(ctx)
			}
		}
		if err := c.applyLinks(ctx, i.peer.Name); err != nil {
			return err
		}
	}
	if err := c.opt.Program.Ready(ctx, i.peer.Name, i.peer.machine); err != nil {
		if ctx.Err() != nil {
			return err
		}
		details := c.tail(i.process)
		if !errors.Is(err, ErrNotRun) { // a "ready" line has reached its own timeout
			details = slices.Concat(c.Waits(i.peer.Name), details, c.listenDetails(i.peer.Name))
		}
		return &record.Verdict{Summary: i.peer.Name + " is not ready: " + err.Error(), Kind: notReady, Details: details}
	}
	noteReady(i.peer.machine)
	c.mu.Lock()
	defer c.mu.Unlock()
	if !attaches && !isClosed(i.ended) {
		c.instanceUp(i)
	}
	return nil
}

// launchesAtOnce limits the peers whose processes are being started. So a run that is cancelled, for example for lack
// of memory, does not go on to start thousands.
const launchesAtOnce = 100

// awaitLaunch acquires the semaphore c.launching, and reports whether it had to wait.
func (c *Crew) awaitLaunch() (waited bool) {
	select {
	case c.launching <- struct{}{}:
		return false
	default:
		c.launching <- struct{}{}
		return true
	}
}

// launch starts the process of a peer, unless the user starts the peers by hand.
func (c *Crew) launch(ctx context.Context, name string) (*instance, error) {
	waited := c.awaitLaunch()
	defer func() { <-c.launching }()
	c.mu.Lock()
	p := c.peers[name]
	if c.startedByHand() {
		defer c.mu.Unlock()
		return p.instance, nil
	}
	i := c.newInstance(p) // before Start, because the peer may attach before Start returns
	away := p.away
	c.mu.Unlock()
	start := func(ctx context.Context) (Process, error) {
		if waited && ctx.Err() != nil {
			return nil, context.Cause(ctx)
		}
		c.resetTraffic(ctx, i)
		return c.opt.Program.Start(ctx, name, logCapturingMachine{p.machine, c, i})
	}
	process, err := start(ctx)
	if err == nil && (c.respawnDelay(name) > 0 || away && len(c.dependencies(name)) > 0) {
		process = c.respawn(i, process, cmp.Or(c.respawnDelay(name), startRetryDelay), start)
	}
	if err != nil {
		c.endTraffic(p)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if err != nil {
		i.endedBy = "not started"
		c.instanceEnded(i)
		return nil, err
	}
	i.process = process
	c.group.Go(func() { c.watchEnd(i) })
	return i, nil
}
