package crew

import (
	"context"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/lib/sleep"
	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/record"
)

// This file decides when a peer may start. Options.After divides the peers into waves, and each
// wave waits for the whole one before it. Within a wave, a peer waits only for its Options.Depends.

// Dependency is a peer that another one waits for.
type Dependency struct {
	Peer string
	// Ready is set if the peer must be ready. Otherwise, its process must only have started.
	Ready bool
}

// dependencyPoll is how often a waiting peer looks at its dependencies.
const dependencyPoll = 50 * time.Millisecond

func pollUntil(ctx context.Context, done func() bool) error {
	for !done() {
		if err := sleep.For(ctx, dependencyPoll); err != nil {
			return err
		}
	}
	return nil
}

// dependencies returns what a peer waits for, directly or through others.
func (c *Crew) dependencies(name string) []Dependency {
	if c.opt.Depends == nil {
		return nil
	}
	all := slices.Clone(c.opt.Depends(name))
	for n := 0; n < len(all); n++ {
		for _, d := range c.opt.Depends(all[n].Peer) {
			if !slices.Contains(all, d) {
				all = append(all, d)
			}
		}
	}
	return all
}

// firstWave returns those of the named peers that Options.After does not hold back, either directly
// or through a dependency.
func (c *Crew) firstWave(names []string) []string {
	if c.opt.After == nil {
		return names
	}
	starts := phrase.In(names)
	isLater := func(name string) bool { return starts(name) && slices.ContainsFunc(c.opt.After(name), starts) }
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		return isLater(name) || slices.ContainsFunc(c.dependencies(name), func(d Dependency) bool { return isLater(d.Peer) })
	})
}

// startWave starts each peer as soon as its dependencies in the wave allow. Its timeout begins then.
func (c *Crew) startWave(ctx context.Context, names []string) error {
	previous := map[string]*instance{}
	for _, name := range names {
		previous[name] = c.instanceOf(name)
	}
	pending := func(d Dependency) bool {
		old, inWave := previous[d.Peer]
		return inWave && (c.instanceOf(d.Peer) == old || !c.isMet(d))
	}
	starting, ctx := errgroup.WithContext(ctx)
	var independent []string
	for _, name := range names {
		needs := c.dependencies(name)
		mayStart := func() bool { return !slices.ContainsFunc(needs, pending) }
		if mayStart() {
			independent = append(independent, name)
			continue
		}
		starting.Go(func() error {
			if err := pollUntil(ctx, mayStart); err != nil {
				return err
			}
			return c.startWithin(ctx, []string{name}, c.opt.StartTimeout)
		})
	}
	starting.Go(func() error { return c.startWithin(ctx, independent, c.opt.StartTimeout) })
	return starting.Wait()
}

// isMet reports whether a dependency is as far as it must be, or has rightly ended for good.
func (c *Crew) isMet(d Dependency) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch i := c.peers[d.Peer].instance; {
	case i == nil || i.process == nil:
		return false
	case i.endedBy != "":
		return i.endedBy == jobDone || i.endedBy == staysDown
	default:
		return !d.Ready || isClosed(i.up) && i.State != record.Frozen
	}
}

// AwaitDependencies delays the restart of a peer that is away, until its dependencies are back and
// no timed fault separates it from them. A peer that respawns does not wait, just as Docker ignores
// dependencies when it applies a restart policy.
//
// The wait holds no other peer, so it cannot block their return. It ends after the start timeout
// plus extra, because a step may have stopped a dependency for good.
func (c *Crew) AwaitDependencies(ctx context.Context, name string, extra time.Duration) {
	needs := c.dependencies(name)
	if len(needs) == 0 || c.respawnDelay(name) > 0 {
		return
	}
	ctx, stop := context.WithTimeout(ctx, c.opt.StartTimeout+extra)
	defer stop()
	missing := func(d Dependency) bool {
		return !c.isMet(d) || slices.ContainsFunc(c.NetworkFaults(), func(f network.FaultStatus) bool {
			between := f.Rule.Crosses(name, d.Peer) || f.Rule.Crosses(d.Peer, name)
			return between && f.Left > 0 && record.Episode{Network: f.Rule}.Severe()
		})
	}
	_ = pollUntil(ctx, func() bool { return !slices.ContainsFunc(needs, missing) })
}

// dependencyDisturbed reports whether a fault has hit a dependency of a peer since some time.
func (c *Crew) dependencyDisturbed(name string, since time.Duration) bool {
	run, needs := c.Record(), c.dependencies(name)
	return slices.ContainsFunc(run.Until(run.Duration).Episodes(), func(e record.Episode) bool {
		hits := func(d Dependency) bool {
			return e.Hinders(d.Peer) || e.Kind == event.Respawn && e.At[0].Peer == d.Peer
		}
		return e.During(since, run.Duration) && (e.Kind == event.Reset || slices.ContainsFunc(needs, hits))
	})
}
