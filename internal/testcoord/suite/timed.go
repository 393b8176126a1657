package suite

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/fnv"
	"sync"
	"sync/atomic"
	"time"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/sleep"
	"peerlab.example/peerlab/internal/testcoord/chaos"
	"peerlab.example/peerlab/internal/testcoord/record"
	"peerlab.example/peerlab/internal/testcoord/words"
)

// This file causes the faults of "lab chaos" and of a block "faults", and repairs them. Both use the
// same code, so that a block repeats what chaos has done.

// Span is how long faults go on: "for D" or "between steps".
type Span struct {
	For     words.Value[time.Duration]
	Between bool
	// Typed has these words as the suite spells them.
	Typed string
}

// read parses "for D".
func (s *Span) read(l words.Line) (err error) {
	if s.Typed != "" {
		return words.Wrong(l.Col(0), "", "the line already says %q", s.Typed)
	}
	if s.For, err = l.Duration(1); err == nil {
		s.Typed = "for " + l.Words[1].Raw
	}
	return err
}

// causing is a running step that causes faults.
type causing struct {
	*Coordinator
	span  *Span
	step  *Step
	start time.Duration // the time of the run at which the step began
	// before is how long earlier rounds of the step have lasted. The times of faults include it.
	before time.Duration

	lasts    context.Context // ends if faults must be repaired early
	fail     context.CancelCauseFunc
	repaired sync.WaitGroup
	caused   []string // as lines of a block
	// idle is set while the step has done less than it says: no fault has reached anything.
	idle   atomic.Bool
	active atomic.Int64 // the number of faults that repairAfter waits for
}

// cause runs a source of faults until the span is over, and waits until all faults are repaired.
func (f *flow) cause(ctx context.Context, span *Span, source func(context.Context, *causing)) error {
	c := &causing{Coordinator: f.Coordinator, span: span, step: f.step, start: f.Now()}
	if before, ok := f.spent.Load(f.step); ok {
		c.before = before.(time.Duration) //nolint:forcetypeassert // all values are durations
	}
	f.spent.Store(f.step, c.before+span.For.V)
	c.lasts, c.fail = context.WithCancelCause(ctx)
	defer c.fail(nil)
	open, stop := c.open()
	defer stop()
	f.begun()
	source(open, c)
	<-open.Done()
	c.repaired.Wait()
	if len(c.caused) > 0 {
		f.Detail("%s, listed with -v", command.Counted(len(c.caused), "fault"))
		f.Outputs = []record.Output{{Peer: "fault", Lines: c.caused, After: 1}}
	}
	if f.rec.Empty = c.lasts.Err() == nil && c.idle.Load(); f.rec.Empty {
		return errors.New(`it caused no fault: its peers were down or ran commands, or what follows "when" never happened`)
	}
	return context.Cause(c.lasts)
}

// open returns a context that ends when no more faults may begin.
func (c *causing) open() (context.Context, context.CancelFunc) {
	if c.span.Between {
		return c.between.open(c.lasts)
	}
	return context.WithTimeout(c.lasts, c.span.For.V)
}

func (c *causing) elapsed() time.Duration { return c.Now() - c.start }

// until waits until the step has lasted for a time.
func (c *causing) until(ctx context.Context, at time.Duration) error {
	return cmp.Or(ctx.Err(), sleep.For(ctx, at-c.elapsed()))
}

// begin causes faults, and repairs them in the background. It asks for them only when they can begin.
func (c *causing) begin(ctx context.Context, faults func() []chaos.Fault) {
	if c.span.Between {
		done, err := c.between.gap(ctx)
		if err != nil {
			return
		}
		defer done()
	}
	for _, f := range faults() {
		timed := record.TimedFault{File: c.step.File, Line: c.step.Line, What: f.String(), At: c.before + f.At, For: f.For}
		if c.caused = append(c.caused, timed.String()); len(c.caused) == 1 {
			c.idle.Store(true)
		}
		if f.Kind != chaos.Kill && f.Kind != chaos.Freeze && f.Kind != chaos.Bootstrap { // these wait for their turn
			c.idle.Store(false)
		}
		c.opt.Book.Write(record.Change{TimedFault: &timed})
		check := func(err error) {
			if err != nil {
				c.fail(fmt.Errorf("%s: %w", timed, err))
			}
		}
		switch {
		case f.Kind.OfNetwork():
			check(c.breakNetwork(f, timed))
		case f.Kind == chaos.Bootstrap:
			c.strike(theBootstrap, func() { check(c.stopBootstrap(f.For)) })
		}
		for _, name := range f.Peers {
			c.breakMachine(f, name, check)
		}
	}
}

func (c *causing) breakNetwork(f chaos.Fault, timed record.TimedFault) error {
	// The ID selects the random numbers of the rule, so it must not depend on other faults.
	h := fnv.New32a()
	_, _ = fmt.Fprint(h, timed.What, timed.At)
	f.Rule.ID, f.Rule.For = fmt.Sprintf("lab%x", h.Sum32()), f.For
	if err := c.Fault(context.WithoutCancel(c.lasts), f.Rule); err != nil {
		return err
	}
	c.repairAfter(f.For, func() { _ = c.HealFault(context.WithoutCancel(c.lasts), f.Rule.ID) }) // fails if it has ended
	return nil
}

// repairAfter waits in the background for a fault that ends by itself. If the step ends before, it calls
// early.
func (c *causing) repairAfter(length time.Duration, early func()) {
	c.active.Add(1)
	c.repaired.Go(func() {
		defer c.active.Add(-1)
		if sleep.For(c.lasts, length) != nil {
			early()
		}
	})
}

func (c *causing) breakMachine(f chaos.Fault, name string, check func(error)) {
	switch f.Kind {
	case chaos.Kill:
		c.strike(name, func() {
			c.lasting.end("clock " + name)
			c.lasting.end("disk " + name) // many programs do not start without it
			check(c.Crash(c.lasts, name, f.Torn, f.For, max(0, c.span.For.V-c.elapsed())))
		})
	case chaos.Freeze:
		c.strike(name, func() { check(c.Pause(c.lasts, name, f.For)) })
	case chaos.Clock:
		check(c.setClock(name, f.Skew, f.For))
		c.repairAfter(f.For, func() { c.lasting.end("clock " + name) })
	case chaos.Router:
		check(c.ResetRouter(context.WithoutCancel(c.lasts), name, f.Action))
	default:
		check(c.setDisk(name, f.State, f.For))
		c.repairAfter(f.For, func() { c.lasting.end("disk " + name) })
	}
}

// strike takes a peer away from the steps, and calls do in the background. The peer is not hit if a step
// keeps it to the end, or has ended or frozen it.
func (c *causing) strike(name string, do func()) {
	take := c.claims.want(name)
	c.repaired.Go(func() {
		open, stop := c.lasts, func() {}
		if !c.span.Between {
			open, stop = context.WithTimeout(c.lasts, max(c.span.For.V-c.elapsed(), tick))
		}
		defer stop()
		release, err := take(open)
		if err != nil {
			return
		}
		defer release()
		if name == theBootstrap || c.awake(name) {
			c.idle.Store(false)
			do()
		}
	})
}

// awake reports whether a peer runs and is not frozen.
func (c *Coordinator) awake(name string) bool {
	_, status := c.Where(name)
	return status.Up && !status.Frozen
}

func (c *causing) stopBootstrap(length time.Duration) error {
	ctx := context.WithoutCancel(c.lasts)
	if err := c.controlBootstrap(ctx, &Bootstrap{Do: "stop"}); err != nil {
		return err
	}
	_ = sleep.For(c.lasts, length) // start it in any case
	return c.controlBootstrap(ctx, &Bootstrap{Do: "start"})
}
