package crew

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/sleep"
)

// A peer is away while a fault that ends by itself has killed or frozen it. It stays one of "all", and
// expectations wait for it.

// Pause freezes a peer for a time, or until ctx ends.
func (c *Crew) Pause(ctx context.Context, name string, length time.Duration) error {
	defer c.away(name)()
	if err := c.Freeze(ctx, []string{name}); err != nil {
		return err
	}
	_ = sleep.For(ctx, length) // thaw it in any case
	if ended := c.instanceOf(name).ended; isClosed(ended) {
		return nil // ReportDeaths tells about it
	}
	return c.Thaw(context.WithoutCancel(ctx), []string{name})
}

// Crash kills a peer, and starts it again after a time, or when ctx ends. If it had run init, it does so
// again. Other faults may keep it from becoming ready, so it gets extra time for both. torn
// chooses Tear instead of Kill.
func (c *Crew) Crash(ctx context.Context, name string, torn bool, length, extra time.Duration) error {
	defer c.away(name)()
	init := c.initOf(name)
	kill := c.Kill
	if torn {
		kill = c.Tear
	}
	if err := kill(ctx, []string{name}); err != nil {
		return err
	}
	_ = sleep.For(ctx, length) // start it in any case
	patient, stop := context.WithCancel(context.WithoutCancel(ctx))
	defer stop()
	defer context.AfterFunc(ctx, func() { time.AfterFunc(killGrace, stop) })()
	if err := c.startWithin(patient, []string{name}, c.opt.StartTimeout+extra); err != nil {
		return err
	}
	if err := c.faults.sendTo(patient, c, []string{name}); err != nil || init == "" {
		return err
	}
	return c.insist(patient, name, init, c.opt.StepTimeout+extra)
}

// away marks a peer as away, until back is called.
func (c *Crew) away(name string) (back func()) {
	set := func(away bool) {
		c.mu.Lock()
		defer c.mu.Unlock()
		p := c.peers[name]
		p.away = away
		p.Status = p.status()
		c.notify(p, nil)
	}
	set(true)
	return func() { set(false) }
}

// initOf returns the command init that the running process of a peer has passed, or "".
func (c *Crew) initOf(name string) string {
	since := c.instanceOf(name).From
	for _, o := range slices.Backward(c.opt.Book.Run().Operations) {
		word, _, _ := strings.Cut(strings.TrimPrefix(o.Line, "/"), " ")
		if o.Peer == name && o.Start >= since && word == "init" && o.Passed() {
			return o.Line
		}
	}
	return ""
}

// insist repeats a command until it passes.
func (c *Crew) insist(ctx context.Context, name, line string, limit time.Duration) error {
	ctx, stop := context.WithTimeout(ctx, limit)
	defer stop()
	for i := c.instanceOf(name); ; {
		got := c.Do(ctx, name, line, 0)
		if got.Err == "" {
			return nil
		}
		if isClosed(i.ended) || sleep.For(ctx, askEvery) != nil {
			return fmt.Errorf("%s %s: %s", name, line, got.Err)
		}
	}
}
