package fault

import (
	"cmp"
	"context"
	"fmt"
	"hash/fnv"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"peerlab.example/peerlab/internal/chaos"
	"peerlab.example/peerlab/internal/lib/sleep"
	"peerlab.example/peerlab/internal/record"
)

// This file runs a step that injects many faults over time: chaos, churn or a "faults" block.
// Table.Play runs such a step, and a Source tells it which faults begin when. A step in a loop runs
// several times, and each time is a round. Limits, such as "at most 1 down", can reject a fault.

// Span describes a step during which faults are injected.
type Span struct {
	record.Place
	// Length is the time during which new faults may begin. If Gate is not nil, faults instead
	// begin between other steps ("lab chaos … between steps"), until the gate is closed.
	Length time.Duration
	Gate   *Gate
	// Limits may be nil.
	Limits *Limits
	// Begun is called once the step has started the clock to which the times of its faults refer.
	Begun func()
}

// Source supplies the faults for Play. It is a List, a Random or a Churn. All three inject their
// faults through the same code, so that a List can reproduce random faults exactly. Shrinking
// relies on that.
type Source interface {
	// supply begins faults until it has no more, or until ctx ends.
	supply(ctx context.Context, p *faultStep)
}

// faultStep is the state of one call of Play.
type faultStep struct {
	*Table
	Span
	start time.Duration // the time of the run at which the step began
	// earlierRounds is how long earlier rounds of the step have lasted. The times of faults include it.
	earlierRounds time.Duration
	stepCtx       context.Context // ends if faults must be repaired early
	fail          context.CancelCauseFunc
	active        sync.WaitGroup // the goroutines of the faults that have not ended

	// faultsDue counts the faults that were due and that the limits allowed.
	faultsDue  int
	waited     int          // how many faults had to wait for their peers
	scripted   bool         // whether the source is a List, so that each skipped fault is reported
	mustInject bool         // whether the step is inconclusive without an effective fault
	named      bool         // whether the line names its target peers, after "at"
	stalled    bool         // whether one of the faults is a stall
	style      *chaos.Style // nil unless the source is a Random
	churn      *churnRun    // nil unless the source is a Churn
	reached    atomic.Bool  // whether any fault had an effect

	unconnected bool // whether a reset has found no connection
	awaitedSync bool // whether a disk was failing or slow
	foundNoData bool // whether a corruption has found nothing to damage

	// The lock of the table guards these fields.
	faults    []record.TimedFault // those that have begun
	refused   int                 // how many faults limits have prevented
	refusal   string              // why they prevented the latest one
	overLimit []string            // the faults of a List that would have broken a limit
	late      []string            // the faults of a List that still waited for their peers when the step ended
	skipped   []string            // the other faults of a List that did not happen
	// downSeconds is the total time for which faults kept peers down within the span.
	// overtimeSeconds is the total time by which peers came back later than scheduled.
	downSeconds, overtimeSeconds float64
}

// Play injects the faults of a source. It returns when the span is over and all faults have ended.
// If ctx ends, it heals them immediately.
func (t *Table) Play(ctx context.Context, span Span, source Source) (StepResult, error) {
	p := &faultStep{Table: t, Span: span, start: t.crew.Now(), earlierRounds: t.spend(span)}
	p.stepCtx, p.fail = context.WithCancelCause(ctx)
	defer p.fail(nil)
	defer t.addLimits(span.Limits)()
	injecting, stop := p.injectionContext()
	defer stop()
	span.Begun()
	source.supply(injecting, p)
	<-injecting.Done()
	p.active.Wait()
	err := context.Cause(p.stepCtx)
	return p.result(err, ctx.Err() != nil), err
}

// Spent returns how long the earlier rounds of a step have lasted. The times of a List include that.
func (t *Table) Spent(step record.Place) time.Duration {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.spent[step]
}

// spend returns how long earlier rounds of a step have lasted, and adds this round.
func (t *Table) spend(s Span) time.Duration {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.spent[s.Place] += s.Length
	return t.spent[s.Place] - s.Length
}

// injectionContext returns a context that ends when no more faults may begin.
func (p *faultStep) injectionContext() (context.Context, context.CancelFunc) {
	if p.Gate != nil {
		return p.Gate.faultContext(p.stepCtx)
	}
	return context.WithTimeout(p.stepCtx, p.Length)
}

func (p *faultStep) elapsed() time.Duration { return p.crew.Now() - p.start }

// sleepUntil waits until the step has lasted for a time.
func (p *faultStep) sleepUntil(ctx context.Context, at time.Duration) error {
	return cmp.Or(ctx.Err(), sleep.For(ctx, at-p.elapsed()))
}

// injectAllowed waits until faults may begin, calls pick to choose them, and passes each to
// injectAndSchedule. It reports whether it has called pick.
func (p *faultStep) injectAllowed(ctx context.Context, pick func(*limitDecision) []chaos.Fault) (asked bool) {
	if p.Gate != nil {
		done, err := p.Gate.awaitGap(ctx)
		if err != nil {
			return false
		}
		defer done()
	}
	d := p.newDecision()
	allowed := pick(d)
	if len(allowed) == 0 {
		p.noteRefusal(d)
	}
	// Count the victims as down before the next decision can begin. Once injected, each fault does
	// that for its own victims.
	release := p.down.hold(chaos.Down(p.crew.Servers(), allowed...))
	defer release()
	d.close()
	for _, f := range allowed {
		p.faultsDue++
		p.mustInject = p.mustInject || f.Kind != chaos.Sync // a sync is no fault
		p.injectAndSchedule(f)
	}
	return true
}

// recordFault records a fault that begins.
func (p *faultStep) recordFault(f chaos.Fault) {
	timed := p.timed(f)
	p.mu.Lock()
	p.faults = append(p.faults, timed)
	p.mu.Unlock()
	p.config.Book.Write(record.Change{TimedFaults: record.TypedFaults{timed}})
}

// skip appends to reasons why the fault f did not happen. It does so only for the faults of a List,
// and only if the step was not cut short.
func (p *faultStep) skip(reasons *[]string, f chaos.Fault, why string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.scripted && p.stepCtx.Err() == nil {
		*reasons = append(*reasons, fmt.Sprintf("%q %s", p.timed(f), why))
	}
}

// timed returns a fault in the form in which the record stores it.
func (p *faultStep) timed(f chaos.Fault) record.TimedFault {
	return record.TimedFault{File: p.File, Line: p.Line, At: p.earlierRounds + f.At, For: f.For}.With(f)
}

// noteRefusal counts a decision that has ended without a fault, if a limit was the reason.
func (p *faultStep) noteRefusal(d *limitDecision) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if d.refusal != "" {
		p.refused, p.refusal = p.refused+1, d.refusal
	}
}

// stopGrace is the least time for a stop. A member needs some seconds to leave while it is cut off.
const stopGrace = 5 * time.Second

// inject is the part of injectAndSchedule and takeDownAndRestore that applies a fault.
func (p *faultStep) inject(ctx context.Context, f chaos.Fault) (end func() error, err error) {
	switch {
	case f.Into == chaos.Stopping: // a kill in the middle of a graceful shutdown
		_, err = p.interruptTimed(ctx, f, f.Peers[0])
	case f.Kind == chaos.Stop && p.churn == nil:
		// Other faults can block a graceful shutdown, so kill the process if it takes too long.
		killAfter := max(stopGrace, p.Length-p.elapsed(), f.For)
		_, err = p.crew.InterruptStop(f.Peers[0], killAfter, chaos.KillOptions{Process: true})
	default:
		end, err = p.begin(ctx, f, true) // true: the fault comes from Play
	}
	return end, err
}

// failOnError fails the step if a fault has returned an error.
func (p *faultStep) failOnError(f chaos.Fault, err error) {
	if err != nil {
		p.fail(fmt.Errorf("%s: %w", p.timed(f), err))
	}
}

// injectAndSchedule injects one fault of any kind, and schedules its end.
func (p *faultStep) injectAndSchedule(f chaos.Fault) {
	ctx := context.WithoutCancel(p.stepCtx) // a fault that has half begun could not be repaired
	switch f.Kind {
	case chaos.Kill, chaos.Stop, chaos.Freeze:
		p.takeDownWhenIdle(ctx, f)
	case chaos.Bootstrap:
		p.stopBootstrap(ctx, f)
	case chaos.Reset:
		p.playReset(ctx, f)
	case chaos.Failing, chaos.Slow:
		p.playSyncFault(ctx, f)
	case chaos.Corrupt:
		p.playCorruption(f)
	case chaos.Sync:
		p.recordFault(f)
		p.failOnError(f, each(f.Peers, p.crew.SyncDisk))
	case chaos.Stall:
		p.recordFault(f)
		f.Rule.ID = idOf(p.timed(f)) // seeds the stall, although it is no network rule
		p.stalled = true
		end, _ := p.stall(f, func(_, _ string) { p.reached.Store(true) }) // other faults may have killed a peer
		p.endAfter(f.For, end)
	default:
		p.recordFault(f)
		withID := f
		withID.Rule.ID = idOf(p.timed(f))
		if f.Kind.OfNetwork() || len(f.Peers) > 0 {
			p.reached.Store(true)
		}
		release := p.down.hold(chaos.Down(p.crew.Servers(), f))
		end, err := p.inject(ctx, withID)
		p.failOnError(f, err)
		if end == nil {
			release()
			return
		}
		p.endAfter(f.For, func() error {
			defer release()
			return end()
		})
	}
}

// idOf returns an ID for a fault. The ID seeds the fault's random choices, such as which packets
// are lost. It depends only on the fault's text and time, so these choices stay the same when
// shrinking removes other faults.
func idOf(f record.TimedFault) string {
	h := fnv.New32a()
	_, _ = fmt.Fprint(h, f.What, f.At)
	return fmt.Sprintf("lab%x", h.Sum32())
}

// endAfter ends a fault in the background, after its length or with the step.
func (p *faultStep) endAfter(length time.Duration, end func() error) {
	p.activePlayed.Add(1)
	p.active.Go(func() {
		defer p.activePlayed.Add(-1)
		_ = sleep.For(p.stepCtx, length)
		_ = end() // the peer may have ended
	})
}

// List is the Source of a "faults" block, whose faults have fixed times. If the step runs several
// times, these times count on across its rounds.
type List []chaos.Fault

func (l List) supply(ctx context.Context, p *faultStep) {
	p.scripted = true
	byTime := func(a, b chaos.Fault) int { return cmp.Compare(a.At, b.At) }
	var moments [][]chaos.Fault // faults with the same time are one decision, as in chaos
	for _, f := range slices.SortedStableFunc(slices.Values(l), byTime) {
		f.At -= p.earlierRounds
		last := len(moments) - 1
		switch {
		case f.At < 0 || p.Gate == nil && f.At >= p.Length: // it belongs to another round
		case last >= 0 && moments[last][0].At == f.At:
			moments[last] = append(moments[last], f)
		default:
			moments = append(moments, []chaos.Fault{f})
		}
	}
	for _, faults := range moments {
		// Without a gate, a fault that was due within Length still begins if the wait ends late.
		cutShort := p.sleepUntil(ctx, faults[0].At) != nil
		over := cutShort && (p.Gate != nil || p.stepCtx.Err() != nil)
		withinLimits := func(d *limitDecision) []chaos.Fault { return d.applyLimits(faults) }
		if over || !p.injectAllowed(ctx, withinLimits) {
			for _, f := range faults {
				p.skip(&p.skipped, f, "did not happen: the steps ended before its start time")
			}
		}
	}
}
