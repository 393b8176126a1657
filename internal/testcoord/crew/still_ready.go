package crew

import (
	"context"
	"slices"
	"sync"
	"time"

	"peerlab.example/peerlab/internal/record"
)

// notReadyAtEnd is the failure of a server that runs at the end, but whose "ready" line fails.
const notReadyAtEnd record.FailureKind = "not-ready-at-the-end"

// PortObserver is a Program that notes the open ports of a peer, and requires them in StaysReady.
type PortObserver interface {
	NotePorts(ctx context.Context, name string, m Machine)
}

// NotePorts notes which ports the servers must have open at the end. Call it before any fault.
func (c *Crew) NotePorts(ctx context.Context, servers []string) {
	observer, ok := c.opt.Program.(PortObserver)
	for _, name := range servers {
		if ok && c.Awake(name) {
			observer.NotePorts(ctx, name, c.peer(name).machine)
		}
	}
}

// AwaitReady waits until each of the named servers that runs is ready, and reports the others.
// A server that has lost its database may stay up without ever serving again. AwaitSteady misses
// that, because it checks only servers that have exited. With series, one good probe is not
// enough.
func (c *Crew) AwaitReady(ctx context.Context, names []string, series bool) {
	errs := make([]error, len(names))
	var waiting sync.WaitGroup
	for n, name := range names {
		if c.Awake(name) {
			waiting.Go(func() { errs[n] = c.probeAtEnd(ctx, name, series) })
		}
	}
	waiting.Wait()
	if ctx.Err() != nil {
		return
	}
	var unready []string
	var verdicts []record.Verdict
	for n, name := range names {
		if errs[n] != nil {
			v := notReadyAtEnd.Verdict("%s is not ready at the end (%v)", name, errs[n])
			v.Details = c.tail(c.instanceOf(name).process)
			unready, verdicts = append(unready, name), append(verdicts, v)
		}
	}
	c.reportProblems(unready, func(n int) (record.Verdict, time.Duration) { return verdicts[n], c.Now() })
}

// probeAtEnd gives a server as long to become ready as a respawn does. If an active fault excuses
// the server, it warns instead of returning the error.
func (c *Crew) probeAtEnd(ctx context.Context, name string, series bool) error {
	m, limit := c.peer(name).machine, c.opt.StartTimeout+c.respawnDelay(name)
	for {
		hindered := c.hinderingFault() != ""
		limited, stop := context.WithTimeout(ctx, limit)
		err := c.opt.Program.Ready(limited, name, m)
		stop()
		if err == nil && series {
			err = c.opt.Program.StaysReady(ctx, name, m, limit)
		}
		if err == nil || ctx.Err() != nil || !hindered {
			return err
		}
		if fault := c.hinderingFault(); fault != "" {
			const text = "%s is not ready at the end, but %q is still active; heal it to test recovery"
			c.warn(record.Silent.At([]string{name}, text, name, fault))
			return nil
		}
		// The fault has ended during the wait, so the server gets the whole time again.
	}
}

// hinderingFault returns the text of a severe, active fault, or "". It is unknown which other
// servers one needs in order to be ready, but it needs no client.
func (c *Crew) hinderingFault() string {
	run := c.Record()
	for _, e := range run.Until(run.Duration).Episodes().Active() {
		if e.Severe() && !slices.Contains(c.opt.Clients, e.Down) {
			return e.Text
		}
	}
	return ""
}
