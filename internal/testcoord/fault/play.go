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

	"peerlab.example/peerlab/internal/lib/sleep"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/chaos"
)

// Span is a step during which faults begin.
type Span struct {
	record.Place
	// Length is how long faults begin. If Gate is not nil, it decides that instead.
	Length time.Duration
	Gate   *Gate
	// Limits may be nil.
	Limits *Limits
	// Begun is called when the times of the faults begin to count.
	Begun func()
}

// Source supplies the faults for Play. It is a List or a Random. Both begin their faults in the same way,
// so that a list can repeat random faults.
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

	faults  []record.TimedFault
	wanted  bool        // whether the step promises a fault
	named   bool        // as in Random
	stalled bool        // whether one of the faults is a stall
	reached atomic.Bool // whether a fault has reached anything
	refused int         // how many faults limits have prevented; guarded by the lock of the table
	refusal string      // why they prevented the latest one; guarded likewise
	beyond  []string    // the faults of a List that were left out, because they would have broken a limit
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

// cause begins faults, and ends them in the background. It asks for them only when they can begin.
func (p *play) cause(ctx context.Context, faults func(*decision) []chaos.Fault) {
	if p.Gate != nil {
		done, err := p.Gate.gap(ctx)
		if err != nil {
			return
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
		timed := p.timed(f)
		p.faults, p.wanted = append(p.faults, timed), true
		p.config.Book.Write(record.Change{TimedFault: &timed})
		p.causeOne(f, timed)
	}
}

func (p *play) timed(f chaos.Fault) record.TimedFault {
	return record.TimedFault{File: p.File, Line: p.Line, What: f.String(), At: p.before + f.At, For: f.For}
}

// noteRefusal counts a decision that has ended without a fault, if a limit was the reason.
func (p *play) noteRefusal(d *decision) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if d.refusal != "" {
		p.refused, p.refusal = p.refused+1, d.refusal
	}
}

// strike begins a fault, and notes if most peers are down then.
func (p *play) strike(ctx context.Context, f chaos.Fault) (end func() error, err error) {
	at := p.crew.Now()
	end, err = p.begin(ctx, f, true)
	if len(p.imposed()) == 0 && len(chaos.Down(p.crew.Present(), f)) > 0 {
		p.down.noteOutage(at)
	}
	return end, err
}

func (p *play) causeOne(f chaos.Fault, timed record.TimedFault) {
	check := func(err error) {
		if err != nil {
			p.fail(fmt.Errorf("%s: %w", timed, err))
		}
	}
	ctx := context.WithoutCancel(p.lasts) // a fault that has half begun could not be repaired
	switch f.Kind {
	case chaos.Kill, chaos.Freeze:
		for _, name := range f.Peers {
			p.inTurn(name, func() { check(p.takeAway(ctx, f, name)) })
		}
	case chaos.Bootstrap:
		p.inTurn(theBootstrap, func() {
			end, err := p.begin(ctx, f, true)
			check(err)
			_ = sleep.For(p.lasts, f.For) // start it in any case
			check(end())
		})
	case chaos.Stall:
		f.Rule.ID, p.stalled = idOf(timed), true
		end, _ := p.stall(f, func(_, _ string) { p.reached.Store(true) }) // other faults may have killed a peer
		p.endAfter(f.For, end)
	default:
		f.Rule.ID = idOf(timed)
		if f.Kind.OfNetwork() || len(f.Peers) > 0 {
			p.reached.Store(true)
		}
		release := p.down.hold(chaos.Down(p.crew.Present(), f))
		end, err := p.strike(ctx, f)
		if check(err); end == nil {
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

// inTurn calls do in the background, when no step uses a peer. The peer is not hit if a step keeps it to the
// end, or has ended or frozen it, or if the limits no longer allow it after the wait. It counts as down
// from now on.
func (p *play) inTurn(name string, do func()) {
	take, waits := p.claims.want(name)
	back := p.down.hold([]string{name})
	p.active.Go(func() {
		defer back()
		open, stop := p.lasts, func() {}
		if p.Gate == nil {
			open, stop = context.WithTimeout(p.lasts, max(p.Length-p.elapsed(), Tick))
		}
		defer stop()
		release, err := take(open)
		if err != nil {
			return
		}
		defer release()
		if name == theBootstrap || p.crew.Awake(name) && (!waits || p.stillAllows(name)) {
			p.reached.Store(true)
			do()
		}
	})
}

// stillAllows decides again about a fault that has waited for its peer.
func (p *play) stillAllows(name string) bool {
	d := p.decide()
	defer d.close()
	defer p.noteRefusal(d)
	return d.allows([]string{name})
}

// takeAway kills or freezes a peer for the length of a fault, and brings it back.
func (p *play) takeAway(ctx context.Context, f chaos.Fault, name string) error {
	f.Peers = []string{name}
	extra := max(0, p.Length-p.elapsed()) // other faults may keep it from becoming ready
	if f.Kind == chaos.Kill {
		for _, kind := range []chaos.Kind{chaos.Clock, chaos.Disk} { // many programs do not start without their disk
			_ = p.remove(ctx, thing{kind, name}, func(l *layer) bool { return l.played })
		}
	}
	defer p.crew.Away(name)()
	if _, err := p.strike(ctx, f); err != nil {
		return err
	}
	if f.Kind == chaos.Freeze {
		return p.crew.Resume(p.lasts, name, f.For)
	}
	_ = sleep.For(p.lasts, f.For) // bring it back in any case
	if err := p.crew.Revive(p.lasts, name, extra); err != nil {
		return err
	}
	return p.restoreClock(ctx, name)
}

// List has faults with fixed times. These go on through the rounds of a step.
type List []chaos.Fault

func (l List) supply(ctx context.Context, p *play) {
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
		if p.until(ctx, faults[0].At) != nil && (p.Gate != nil || p.lasts.Err() != nil) {
			return
		}
		p.cause(ctx, func(d *decision) []chaos.Fault { return d.insist(faults) })
	}
}
