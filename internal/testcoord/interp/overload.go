package interp

import (
	"context"
	"slices"
	"sync"
	"time"

	"peerlab.example/peerlab/internal/lib/sleep"
	"peerlab.example/peerlab/internal/measure"
	"peerlab.example/peerlab/internal/record"
)

// In a real run, a machine that is short of CPU makes the peers slow, which distorts measured times
// and can cause timeouts. This file watches for that, and adds warnings to the measures and the
// run.

// readLoadEvery is the time between two readings of RunOptions.CPUWait.
const readLoadEvery = 100 * time.Millisecond

// cpuOverload records when the coordinator's machine was short of CPU.
type cpuOverload struct {
	mu    sync.Mutex
	times measure.Overload // guarded by mu
}

// watchLoad reads the load of the machine until stop is called.
func (c *Coordinator) watchLoad() (stop func()) {
	if c.opt.CPUWait == nil {
		return func() {}
	}
	ctx, cancel := context.WithCancel(context.Background())
	read := func() { c.readLoad(func(*measure.Overload) {}) }
	read() // before the peers start, however busy the machine is
	var reading sync.WaitGroup
	reading.Go(func() {
		for sleep.For(ctx, readLoadEvery) == nil {
			read()
		}
	})
	return func() { cancel(); reading.Wait() }
}

// readLoad brings the times of overload up to date, and calls use. It does nothing if the load is not known.
func (c *Coordinator) readLoad(use func(*measure.Overload)) {
	if c.opt.CPUWait == nil {
		return
	}
	c.overload.mu.Lock()
	defer c.overload.mu.Unlock()
	if waited, err := c.opt.CPUWait(); err == nil {
		c.overload.times.Take(c.Now(), waited)
	}
	use(&c.overload.times)
}

// withOverload takes the parts of one measure. If CPU was short while parts[0] was measured, it
// adds a warning to each part that depends on time.
func (c *Coordinator) withOverload(parts ...record.Measure) []record.Measure {
	c.readLoad(func(o *measure.Overload) {
		warnings := o.Warnings(parts[0])
		for i, part := range parts {
			if measure.OfTime(part) {
				parts[i].Warnings = slices.Concat(part.Warnings, warnings)
			}
		}
	})
	return parts
}

// noteOverload gives the run a warning if CPU was short during its steps or one of its measures.
// ready says whether the peers started successfully. Starting many peers often overloads a machine,
// so that phase counts only if it failed.
func (c *Coordinator) noteOverload(ready bool) {
	var since time.Duration
	if ready {
		since = c.began
	}
	var warning *record.Warning
	c.readLoad(func(o *measure.Overload) {
		marked := slices.ContainsFunc(c.opt.Book.Run().Measures, record.Measure.Overloaded)
		warning = o.RunWarning(since, c.Now(), marked)
	})
	if warning != nil {
		c.opt.Book.Write(record.Change{Warning: warning})
	}
}
