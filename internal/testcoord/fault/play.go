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

// Span is a step during which faults begin.
type Span struct {
	record.Place
	// Length is how long faults begin. If Gate is not nil, it decides that instead.
	Length time.Duration
	Gate   *Gate
	// Limits may be nil.
	Limits *Limits
	// Deliberate is set if the step exists to take most peers down. A failure then gets no Hint.
	Deliberate bool
	// Begun is called when the times of the faults begin to count.
	Begun func()
}

// Source supplies the faults for Play. It is a List, a Random or a Churn. All begin their faults in the
// same way, so that a list can repeat random faults.
type Source interface {
	// supply begins faults until it has no more, or until ctx ends.
	supply(ctx context.Context, p *play)
}

// play is a call of Play.
type play struct {
	*Table
	Span
	start time.Duration // the time of the run at which the step began
	// before is how long earlier rounds of the step have lasted. The times of faults include it.
	before time.Duration
	lasts  context.Context // ends if faults must be repaired early
	fail   context.CancelCauseFunc
	active sync.WaitGroup

	due     int         // how many faults were due and allowed
	waited  int         // how many faults had to wait for their peers
	fixed   bool        // whether the source is a List, which promises each of its faults
	wanted  bool        // whether the step promises a fault
	named   bool        // as in Random
	stalled bool        // whether one of the faults is a stall
	churn   *churning   // nil unless the source is a Churn
	reached atomic.Bool // whether a fault has reached anything

	unconnected bool // whether a reset has found no connection
	awaitedSync bool // whether a disk was failing or slow
	foundNoData bool // whether a corruption has found nothing to damage

	// The lock of the table guards these fields.
	faults  []record.TimedFault // those that have begun
	refused int                 // how many faults limits have prevented
	refusal string              // why they prevented the latest one
	beyond  []string            // the faults of a List that would have broken a limit
	late    []string            // the faults of a List that still waited for their peers when the step ended
	skipped []string            // the other faults of a List that did not happen
	// away is the sum of the seconds for which faults had peers before the end of the span. overtime is the sum of
	// the seconds by which peers came back later than the lengths of their faults say.
	away, overtime float64
}

// Play begins the faults of a source, and returns when the span is over and all have ended. If ctx ends, it
// repairs them at once.
func (t *Table) Play(ctx context.Context, span Span, source Source) (Outcome, error) {
	p := &play{Table: t, Span: span, start: t.crew.Now(), before: t.spend(span)}
	p.lasts, p.fail = context.WithCancelCause(ctx)
	defer p.fail(nil)
	defer t.impose(span.Limits)()
	open, stop := p.beginning()
	defer stop()
	span.Begun()
	source.supply(open, p)
	<-open.Done()
	p.active.Wait()
	err := context.Cause(p.lasts)
	return p.outcome(err, ctx.Err() != nil), err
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

// beginning returns a context that ends when no more faults may begin.
func (p *play) beginning() (context.Context, context.CancelFunc) {
	if p.Gate != nil {
		return p.Gate.open(p.lasts)
	}
	return context.WithTimeout(p.lasts, p.Length)
}

func (p *play) elapsed() time.Duration { return p.crew.Now() - p.start }

// until waits until the step has lasted for a time.
func (p *play) until(ctx context.Context, at time.Duration) error {
	return cmp.Or(ctx.Err(), sleep.For(ctx, at-p.elapsed()))
}

// cause begins faults, and ends them in the background. It asks for them only when they can begin, and reports
// whether it has asked.
func (p *play) cause(ctx context.Context, faults func(*decision) []chaos.Fault) (asked bool) {
	if p.Gate != nil {
		done, err := p.Gate.gap(ctx)
		if err != nil {
			return false
		}
		defer done()
	}
	d := p.decide()
	allowed := faults(d)
	if len(allowed) == 0 {
		p.noteRefusal(d)
	}
	release := p.down.hold(chaos.Down(p.crew.Present(), allowed...)) // until each fault holds its own peers
	defer release()
	d.close()
	for _, f := range allowed {
		p.due, p.wanted = p.due+1, p.wanted || f.Kind != chaos.Sync // a sync is no fault
		p.causeOne(f)
	}
	return true
}

// list records a fault that begins.
func (p *play) list(f chaos.Fault) {
	timed := p.timed(f)
	p.mu.Lock()
	p.faults = append(p.faults, timed)
	p.mu.Unlock()
	p.config.Book.Write(record.Change{TimedFaults: record.TypedFaults{timed}})
}

// leaveOut notes why a fault of a List has not happened, unless the step was cut short.
func (p *play) leaveOut(reasons *[]string, f chaos.Fault, why string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.fixed && p.lasts.Err() == nil {
		*reasons = append(*reasons, fmt.Sprintf("%q %s", p.timed(f), why))
	}
}

func (p *play) timed(f chaos.Fault) record.TimedFault {
	return record.TimedFault{File: p.File, Line: p.Line, At: p.before + f.At, For: f.For}.With(f)
}

// noteRefusal counts a decision that has ended without a fault, if a limit was the reason.
func (p *play) noteRefusal(d *decision) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if d.refusal != "" {
		p.refused, p.refusal = p.refused+1, d.refusal
	}
}

// stopGrace is the least time for a stop. A member needs some seconds to leave while it is cut off.
const stopGrace = 5 * time.Second

// strike begins a fault, and notes if most peers are down then. Churn needs no such note, because its
// line says how many are.
func (p *play) strike(ctx context.Context, f chaos.Fault) (end func() error, err error) {
	at := p.crew.Now()
	switch {
	case f.Into == chaos.Stopping:
		_, err = p.interruptTimed(ctx, f, f.Peers[0])
	case f.Kind == chaos.Stop && p.churn == nil:
		_, err = p.crew.InterruptStop(f.Peers[0], max(stopGrace, p.Length-p.elapsed(), f.For), chaos.KillOptions{Process: true})
	default:
		end, err = p.begin(ctx, f, true)
	}
	if p.churn == nil && !p.Deliberate && len(p.imposed()) == 0 && len(chaos.Down(p.crew.Present(), f)) > 0 {
		p.down.noteOutage(at)
	}
	return end, err
}

// check fails the step if a fault has returned an error.
func (p *play) check(f chaos.Fault, err error) {
	if err != nil {
		p.fail(fmt.Errorf("%s: %w", p.timed(f), err))
	}
}

func (p *play) causeOne(f chaos.Fault) {
	ctx := context.WithoutCancel(p.lasts) // a fault that has half begun could not be repaired
	switch f.Kind {
	case chaos.Kill, chaos.Stop, chaos.Freeze:
		p.takeInTurns(ctx, f)
	case chaos.Bootstrap:
		p.stopBootstrap(ctx, f)
	case chaos.Reset:
		p.playReset(ctx, f)
	case chaos.Failing, chaos.Slow:
		p.playSyncFault(ctx, f)
	case chaos.Corrupt:
		p.playCorruption(f)
	case chaos.Sync:
		p.list(f)
		p.check(f, each(f.Peers, p.crew.SyncDisk))
	case chaos.Stall:
		p.list(f)
		f.Rule.ID, p.stalled = idOf(p.timed(f)), true
		end, _ := p.stall(f, func(_, _ string) { p.reached.Store(true) }) // other faults may have killed a peer
		p.endAfter(f.For, end)
	default:
		p.list(f)
		withID := f
		withID.Rule.ID = idOf(p.timed(f))
		if f.Kind.OfNetwork() || len(f.Peers) > 0 {
			p.reached.Store(true)
		}
		release := p.down.hold(chaos.Down(p.crew.Present(), f))
		end, err := p.strike(ctx, withID)
		if p.check(f, err); end == nil {
			release()
			return
		}
		p.endAfter(f.For, func() error {
			defer release()
			return end()
		})
	}
}

// idOf returns the ID for a rule of the network or a stall. It selects their random numbers, so it must not
// depend on other faults.
func idOf(f record.TimedFault) string {
	h := fnv.New32a()
	_, _ = fmt.Fprint(h, f.What, f.At)
	return fmt.Sprintf("lab%x", h.Sum32())
}

// endAfter ends a fault in the background, after its length or with the step.
func (p *play) endAfter(length time.Duration, end func() error) {
	p.played.Add(1)
	p.active.Go(func() {
		defer p.played.Add(-1)
		_ = sleep.For(p.lasts, length)
		_ = end() // the peer may have ended
	})
}

// List has faults with fixed times. These go on through the rounds of a step.
type List []chaos.Fault

func (l List) supply(ctx context.Context, p *play) {
	p.fixed = true
	byTime := func(a, b chaos.Fault) int { return cmp.Compare(a.At, b.At) }
	var moments [][]chaos.Fault // faults with the same time are one decision, as in chaos
	for _, f := range slices.SortedStableFunc(slices.Values(l), byTime) {
		switch f.At -= p.before; {
		case f.At < 0 || p.Gate == nil && f.At >= p.Length: // it belongs to another round
		case len(moments) > 0 && moments[len(moments)-1][0].At == f.At:
			moments[len(moments)-1] = append(moments[len(moments)-1], f)
		default:
			moments = append(moments, []chaos.Fault{f})
		}
	}
	for _, faults := range moments {
		over := p.until(ctx, faults[0].At) != nil && (p.Gate != nil || p.lasts.Err() != nil)
		if over || !p.cause(ctx, func(d *decision) []chaos.Fault { return d.insist(faults) }) {
			for _, f := range faults {
				p.leaveOut(&p.skipped, f, "did not happen: the steps ended before its start time")
			}
		}
	}
}
