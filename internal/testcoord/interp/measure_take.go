package interp

import (
	"cmp"
	"context"
	"slices"
	"time"

	"peerlab.example/peerlab/internal/lib/sleep"
	"peerlab.example/peerlab/internal/measure"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/crew"
	"peerlab.example/peerlab/internal/testcoord/expect"
)

// This file computes the measures that are based on events, both for "expect measure" checks and
// for the final record of the run. A duration measure is the time from one event to another, such
// as from a request to its reply. A spread measure follows how a message reaches all peers, and has
// several results, called parts. A step measure is not based on events: a step samples the peers.

// retainEvents keeps the events that these measures need, even beyond the limit of recorded events.
func (c *Coordinator) retainEvents(measures []*expect.Measure) {
	for _, m := range measures {
		if m.Kind != expect.StepMeasure && m.Kind != expect.SpreadPart {
			c.retained.Store(m.Name, c.RetainEvents(m.Uses, m.UsesTraced()))
		}
	}
}

// closedMeasure caches the result of a measure for the first events of the run. It is stored only
// when each request among them has its reply, so that later events can be measured separately.
type closedMeasure struct {
	measure.Measurement
	events int // how many events it covers
}

// measureEvents computes a measure from the events so far. lost counts the dropped events that it
// may have needed. check says when a request without a reply counts as overdue: each gets at least
// check.Bound, and the measure does not wait for those that began after check.Until.
func (c *Coordinator) measureEvents(m *expect.Measure, check measure.Requests) (t measure.Measurement, lost uint64) {
	run := c.RecordForChecks()
	if m.By == nil { // a client counts only if the line names it
		run.Peers = c.suite.Program.Servers(run.Peers)
	}
	run.Lives = c.UpLives(run.Duration) // when each process was ready, and when it ended
	var overflow []record.Event         // the events that were kept beyond the limit; see retainEvents
	if retained, ok := c.retained.Load(m.Name); ok {
		overflow, lost = retained.(*crew.RetainedEvents).Events() //nolint:forcetypeassert // see retainEvents
	}
	if m.UsesLog() {
		lost += run.LeftOut[crew.LeftOutLines]
	}
	if len(overflow) > 0 {
		run.Events = slices.Concat(run.Events, overflow)
	}
	// Three cases need the events of the whole run, and so bypass the cache: there is an overflow,
	// traced messages must be paired with their arrivals, or real clocks must be aligned.
	alignsClocks := c.opt.Clocks != crew.SimulatedClocks && m.Kind == expect.SpreadMeasure
	if len(overflow) > 0 || m.UsesTraced() || alignsClocks {
		return m.Compute(run, c.began, check), lost
	}
	return c.measureNew(m, run, check), lost
}

// measureNew computes a measure from the cached result and the events since then, if it can, so
// that checks in a loop take linear time. While replies are still pending, the result may have only
// Due, the time until which to wait for them.
func (c *Coordinator) measureNew(m *expect.Measure, run *record.Run, check measure.Requests) (t measure.Measurement) {
	stored, _ := c.closedMeasures.LoadAndDelete(m.Name) // no other check may append to its samples meanwhile
	earlier, cached := stored.(closedMeasure)
	continued := cached && earlier.events <= len(run.Events)
	if continued {
		rest := *run
		rest.Events = run.Events[earlier.events:]
		t = m.Compute(&rest, c.began, check)
		checkJustBegan := run.Duration == check.Until
		if t.Due > 0 && checkJustBegan {
			c.closedMeasures.Store(m.Name, earlier)
			return measure.Measurement{Due: t.Due}
		}
		t, continued = earlier.Continued(t)
	}
	if !continued {
		t = m.Compute(run, c.began, check)
	}
	// Continued merges only samples and counts, and takes the unit from the cached samples.
	if first := t.Parts[0]; t.Closed && first.Count > 0 && len(first.Warnings) == 0 {
		c.closedMeasures.Store(m.Name, closedMeasure{t, len(run.Events)})
	}
	return t
}

// measureAfterReplies waits until the outstanding requests are answered or overdue, and then
// computes the measure. It calls waiting before each wait.
func (c *Coordinator) measureAfterReplies(
	ctx context.Context, m *expect.Measure, bound time.Duration, waiting func(),
) ([]record.Measure, uint64, error) {
	check := measure.Requests{Bound: bound, Until: c.Now()}
	t, lost := c.measureEvents(m, check)
	// Wait for a whole window: it also counts duplicates, so it cannot end at the first reply.
	pause := cmp.Or(m.Window, 50*time.Millisecond)
	for ; t.Due > 0; pause *= 2 {
		waiting()
		if err := sleep.For(ctx, min(pause, t.Due-c.Now())); err != nil {
			return nil, 0, err
		}
		t, lost = c.measureEvents(m, check)
		if m.Kind == expect.SpreadMeasure {
			break // do not wait for messages that were sent after the check began
		}
	}
	return c.withWarnings(t, lost), lost, nil
}

// withWarnings returns the parts of a measure, with warnings if CPU was short or events were lost.
func (c *Coordinator) withWarnings(t measure.Measurement, lost uint64) []record.Measure {
	parts := c.withOverload(slices.Clone(t.Parts)...)
	if lost > 0 {
		const text = "%d events were not recorded, so the measure may be incomplete; raise --keep-events"
		parts[0].Warnings = append(parts[0].Warnings, record.Incomplete.At(nil, text, lost))
	}
	return parts
}

// awaitPendingReplies waits for the replies that measures still expect after the last step, as far
// as the suite's timeout allows.
func (c *Coordinator) awaitPendingReplies(ctx context.Context) {
	if end, ok := sleep.Deadline(ctx); ok {
		var cancel context.CancelFunc
		ctx, cancel = context.WithDeadline(ctx, end.Add(-time.Second))
		defer cancel()
	}
	for _, m := range c.suite.Measures {
		if m.Kind == expect.DurationMeasure || m.Kind == expect.SpreadMeasure {
			_, _, _ = c.measureAfterReplies(ctx, m, 0, func() {}) // the measure reports missing replies itself
		}
	}
}

// measureForCheck returns the current value of m for an "expect measure" step. If m is one part of
// a larger measure, the result also has the warnings of the whole.
func (f *stepRunner) measureForCheck(
	ctx context.Context, m *expect.Measure, bound time.Duration,
) (got record.Measure, lost uint64, err error) {
	c := f.coord
	if m.Kind == expect.StepMeasure {
		err = c.measuring.await(ctx, m.Name)
		return c.rounds.joined(m.Name), 0, err
	}
	parts, lost, err := c.measureAfterReplies(ctx, cmp.Or(m.Whole, m), bound, f.signalStarted)
	if err == nil {
		got = findMeasure(parts, m.Name)
		got.Warnings, got.LeftOut = parts[0].Warnings, parts[0].LeftOut
	}
	return got, lost, err
}

// findMeasure returns an empty measure if none has the name.
func findMeasure(all []record.Measure, name string) record.Measure {
	if i := slices.IndexFunc(all, func(m record.Measure) bool { return m.Name == name }); i >= 0 {
		return all[i]
	}
	return record.Measure{Name: name}
}

// mostDetails limits the samples of a part that only repeats the samples of other parts. With more,
// the record gets just their summary.
const mostDetails = 10_000

// takeMeasure records a measure at the end of the steps.
func (c *Coordinator) takeMeasure(m *expect.Measure) {
	switch {
	case m.Kind == expect.StepMeasure:
		c.rounds.complete(m, c.opt.Book)
	case m.Kind != expect.SpreadPart:
		waitForNone := measure.Requests{Until: -1}
		for _, part := range c.withWarnings(c.measureEvents(m, waitForNone)) {
			if part.Role == record.Detail && part.Count > mostDetails {
				part.Samples = nil
			}
			c.opt.Book.Write(record.Change{Measure: &part})
		}
	}
}
