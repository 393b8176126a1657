package suite

import (
	"cmp"
	"context"
	"math/rand/v2"
	"slices"
	"time"

	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/sleep"
	"peerlab.example/peerlab/internal/testcoord/chaos"
	"peerlab.example/peerlab/internal/testcoord/expect"
	"peerlab.example/peerlab/internal/testcoord/record"
)

// drawing is a running line "lab chaos". It decides when a fault is due, and where.
type drawing struct {
	*Chaos
	*causing
	gen    *chaos.Generator
	random *rand.Rand
	events <-chan record.Event
}

// tick is the precision of the times of random faults. It is below the latency of a simulated network,
// so a fault that follows an event is there before the answers to that event.
const tick = 100 * time.Microsecond

// run draws faults until ctx ends.
func (d *drawing) run(ctx context.Context, c *causing) {
	d.causing = c
	events, stop := c.Listen(d.matters)
	defer stop()
	d.events = events
	d.idle.Store(true)
	for {
		aim := d.awaitTurn(ctx)
		// A block "faults" can repeat a fault only if it begins by a timer here, too.
		due := d.elapsed().Truncate(tick) + tick
		if d.until(ctx, due) != nil || d.For.V > 0 && d.For.V-due < time.Millisecond {
			return
		}
		d.begin(ctx, func() []chaos.Fault { return d.draw(due, aim) })
		if len(d.caused) == 0 && d.claims.anyStruck() { // other chaos has taken the peers
			d.idle.Store(false)
		}
	}
}

// draw returns the faults that are due.
func (d *drawing) draw(due time.Duration, aim string) []chaos.Fault {
	if d.gen.Aimed && aim == "" { // a step has come before the event or the state
		return nil
	}
	faults := d.gen.Draw(due, aim, d.possible)
	for i, f := range faults {
		if f.State == "readonly" && d.SetDisk(f.Peers[0], f.State) != nil { // a real disk with open files
			faults[i].State = "full"
		}
	}
	return faults
}

// matters reports whether a fault may follow an event. Without "when", these are the events that
// tell what the application does.
func (d *drawing) matters(e record.Event) bool {
	if want, ok := d.Event.V.(expect.Event); ok {
		return want.Matches(e.Event)
	}
	if via := event.TracedVia(e.Event); via == event.ViaPacket || via == event.ViaNode {
		return false // there are too many, and packets are reported late
	}
	return d.State == nil && (e.GetCustom() != nil || e.GetSent() != nil || e.GetMessage() != nil || e.GetData() != nil ||
		e.GetCommand() != nil)
}

// awaitTurn waits until the next fault is due, and returns the peer to hit, or "" for any.
func (d *drawing) awaitTurn(ctx context.Context) (aim string) {
	if d.Between {
		var done func()
		ctx, done = d.between.untilSomeStep(ctx, d.random)
		defer done()
	}
	if d.gen.Real && d.gen.Rests() && len(d.caused) > 0 && d.Event.V == nil {
		_ = d.claims.allBack(ctx) // the quiet spell begins when all peers are ready
		d.forgetEvents()
	}
	switch {
	case d.Event.V != nil:
		return d.awaitEvent(ctx)
	case d.State != nil:
		return d.awaitState(ctx)
	}
	pause, stop := context.WithTimeout(ctx, d.gen.Pause(d.elapsed()))
	defer stop()
	for e, ok := d.next(pause); ok; e, ok = d.next(pause) {
		own := e.GetCustom()
		seen := chaos.Event{Peer: e.GetNode(), Kind: cmp.Or(own.GetKind(), event.Kind(e.Event)), Own: own != nil}
		if aim, ok := d.gen.Follows(d.elapsed(), seen); ok {
			return aim
		}
	}
	return ""
}

// next returns the next event that matters. ok is false if ctx has ended.
func (d *drawing) next(ctx context.Context) (e record.Event, ok bool) {
	select {
	case e := <-d.events:
		return e, true
	case <-ctx.Done():
		return e, false
	}
}

func (d *drawing) forgetEvents() {
	for len(d.events) > 0 {
		<-d.events
	}
}

// awaitEvent waits for the event after "when", and returns its peer. Without "every", each event gets a
// fault.
func (d *drawing) awaitEvent(ctx context.Context) string {
	pause := d.gen.Pause(d.elapsed())
	if d.Every.V > 0 {
		_ = sleep.For(ctx, pause)
		d.forgetEvents()
	}
	e, _ := d.next(ctx)
	return e.GetNode()
}

// awaitState pauses, and then waits for a peer at which the predicate after "when" is true.
func (d *drawing) awaitState(ctx context.Context) string {
	for pause := d.gen.Pause(d.elapsed()); sleep.For(ctx, pause) == nil; pause = retryPause {
		if found := d.whereTrue(ctx, d.gen.Peers, *d.State); len(found) > 0 {
			return found[d.random.IntN(len(found))]
		}
	}
	return ""
}

// mostActive limits the faults of a line that are active at once. A peer takes only 256.
const mostActive = 50

// possible implements chaos.Possible.
func (d *drawing) possible(k chaos.Kind, name string) bool {
	switch {
	case k.OfNetwork():
		return d.active.Load() < mostActive && (k != chaos.Partition || len(d.gen.Peers) > 1)
	case k == chaos.Bootstrap:
		return d.claims.free(theBootstrap)
	case k == chaos.Router:
		return d.suite.hasRouter(name)
	case d.Between && (slices.Contains(d.between.spared, name) || k == chaos.Kill && d.between.guards()):
		return false
	case (k == chaos.Disk || k == chaos.Clock) && d.lasting.has(string(k)+" "+name):
		return false
	}
	return d.awake(name) && d.claims.free(name)
}
