package fault

import (
	"context"
	"time"

	"peerlab.example/peerlab/internal/chaos"
	"peerlab.example/peerlab/internal/lib/sleep"
)

// This file has the kills, stops and freezes of chaos, churn and "faults" blocks. Each takes a peer
// down for the length of the fault, and then brings it back. It first waits until no step is
// running a command at that peer, because the suite's commands are not written to survive a kill.
// peerClaims arranges these turns. The bootstrap service is handled like a peer with the name
// bootstrapClaim.
//
// p.stepCtx ends when the step is cut short, and faults must be repaired early. The waits use it,
// so that they end then.

// takeDownWhenIdle takes each peer of a fault down as soon as no step uses it. The peers that need
// not wait are recorded as one fault.
func (p *faultStep) takeDownWhenIdle(ctx context.Context, f chaos.Fault) {
	together := f
	together.Peers = nil
	for _, name := range f.Peers {
		one := f
		one.Peers = []string{name}
		if p.whenPeerIdle(one, name, func() { p.failOnError(one, p.takeDownAndRestore(ctx, one, name)) }) {
			together.Peers = append(together.Peers, name)
		}
	}
	if len(together.Peers) > 0 {
		p.recordFault(together)
	}
}

// stopBootstrap stops the bootstrap service for the length of a fault.
func (p *faultStep) stopBootstrap(ctx context.Context, f chaos.Fault) {
	atOnce := p.whenPeerIdle(f, bootstrapClaim, func() {
		end, err := p.begin(ctx, f, true) // true: the fault comes from Play
		p.failOnError(f, err)
		_ = sleep.For(p.stepCtx, f.For) // if this is cut short, the service still restarts
		p.failOnError(f, end())
	})
	if atOnce {
		p.recordFault(f)
	}
}

// whenPeerIdle calls do in the background as soon as no step uses the peer. For limits such as "at
// most 1 down", the peer counts as down from now on.
//
// The fault is skipped if a step keeps the peer until the time for faults is over, if a step has
// stopped or frozen it, or if the limits no longer allow the fault after the wait. atOnce reports
// that the fault begins without waiting, and the caller must then record it. Otherwise,
// whenPeerIdle records it when it begins.
func (p *faultStep) whenPeerIdle(f chaos.Fault, name string, do func()) (atOnce bool) {
	awake := func() bool { return name == bootstrapClaim || p.crew.Awake(name) }
	take, waits := p.claims.want(name)
	atOnce = !waits && awake()
	if waits {
		p.waited++
	}
	countAsUp, stopAwaiting := func() {}, func() {}
	if name != bootstrapClaim {
		countAsUp = p.down.hold([]string{name})
	}
	// Let whoever waits for all peers to be back also wait for this fault. Churn is exempt, because
	// its peers may never all be up at once.
	if p.churn == nil {
		stopAwaiting = p.claims.expectReturn(name)
	}
	p.active.Go(func() {
		defer stopAwaiting()
		defer countAsUp()
		waitCtx, stop := p.stepCtx, func() {}
		if p.Gate == nil { // the step has a fixed length, which limits the wait
			waitCtx, stop = context.WithTimeout(p.stepCtx, max(p.Length-p.elapsed(), Tick))
		}
		defer stop()
		release, err := take(waitCtx)
		if err != nil {
			p.skip(&p.late, f, "did not happen: a command or another fault kept "+name+" busy until the block ended")
			return
		}
		defer release()
		if !awake() {
			p.skip(&p.skipped, f, "did not happen: "+name+" was down or frozen")
			return
		}
		if waits && name != bootstrapClaim && !p.stillAllows(f) {
			return
		}
		if !atOnce {
			p.recordFault(f)
		}
		p.reached.Store(true) // the step has had an effect
		do()
	})
	return atOnce
}

// stillAllows decides again about a fault that has waited for its peer.
func (p *faultStep) stillAllows(f chaos.Fault) bool {
	d := p.newDecision()
	defer d.close()
	defer p.noteRefusal(d)
	return len(d.applyLimits([]chaos.Fault{f})) > 0
}

// takeDownAndRestore ends or freezes a peer for the length of a fault, and brings it back.
func (p *faultStep) takeDownAndRestore(ctx context.Context, f chaos.Fault, name string) error {
	began := p.elapsed()
	// Other faults may keep the peer from becoming ready, so its restart gets the rest of the step
	// as extra time.
	extra := max(0, p.Length-began)
	if f.Kind != chaos.Freeze {
		// End the clock and disk faults that chaos or a "faults" block has injected at this peer,
		// because many programs do not start with a broken disk.
		for _, kind := range append([]chaos.Kind{chaos.Clock}, diskStacks...) {
			_ = p.remove(ctx, faultTarget{kind, name}, func(l *stackedFault) bool { return l.played })
		}
	}
	// Until the peer is back, expectations wait for it instead of failing.
	defer p.crew.Away(name)()
	if _, err := p.inject(ctx, f); err != nil {
		return err
	}
	if f.Kind == chaos.Freeze {
		return p.crew.ThawAfter(p.stepCtx, name, f.For)
	}
	pause := f.For
	if f.Kind == chaos.Stop || f.Into == chaos.Stopping { // the graceful shutdown is part of the length
		pause -= p.elapsed() - began
	}
	_ = sleep.For(p.stepCtx, pause) // bring it back in any case
	defer p.countDowntime(began, f.For)
	if f.AsNew { // the peer returns without its data
		p.Forget(chaos.Disk, f.Peers) // the wipe also repairs the disk
		if err := p.crew.Wipe(name); err != nil {
			return err
		}
	}
	if err := p.relocate(f, name); err != nil {
		return err
	}
	if err := p.restart(ctx, f, name, extra); err != nil {
		return err
	}
	return p.restoreClock(ctx, name)
}

// restart starts a peer that a fault has ended. If the fault interrupts that start, a second one
// follows at once. If the start finishes before the kill, interruptTimed leaves the peer running.
func (p *faultStep) restart(ctx context.Context, f chaos.Fault, name string, extra time.Duration) error {
	p.crew.AwaitDependencies(p.stepCtx, name, extra)
	if f.Into == chaos.Starting && p.stepCtx.Err() == nil {
		if hit, err := p.interruptTimed(ctx, f, name); err != nil || !hit {
			return err
		}
	}
	return p.crew.RestartAfterFault(p.stepCtx, name, extra)
}

// countDowntime adds the downtime of a peer that has just come back to the step's statistics. began
// and length are the start and the planned length of its fault.
func (p *faultStep) countDowntime(began, length time.Duration) {
	now := p.elapsed()
	p.mu.Lock()
	defer p.mu.Unlock()
	p.downSeconds += max(0, min(now, p.Length)-began).Seconds()
	p.overtimeSeconds += (now - began - length).Seconds()
}
