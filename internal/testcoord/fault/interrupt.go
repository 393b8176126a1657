package fault

import (
	"cmp"
	"context"
	"fmt"

	"golang.org/x/sync/errgroup"

	"peerlab.example/peerlab/internal/chaos"
)

// This file injects kills in the middle of a peer's start or graceful shutdown.

// beginInterruption runs a step that kills peers during their start or shutdown. To interrupt the
// start of a peer that is running, it first kills that peer. The step is inconclusive if a start or
// a shutdown finishes before its kill.
func (t *Table) beginInterruption(ctx context.Context, f chaos.Fault) (StepResult, error) {
	// The peers count as down during this call, and their clock skews end with their processes.
	defer t.Changing(f.Peers)()
	t.Forget(chaos.Clock, f.Peers)
	misses := make([]string, len(f.Peers))
	var all errgroup.Group
	for i, name := range f.Peers {
		all.Go(func() (err error) {
			if f.Into == chaos.Starting && t.crew.Runs(name) {
				err = t.crew.Kill(ctx, []string{name}, f.KillOptions)
			}
			if err == nil {
				misses[i], err = t.interrupt(ctx, f, name)
			}
			return err
		})
	}
	if err := all.Wait(); err != nil || cmp.Or(misses...) == "" {
		return StepResult{}, err
	}
	return StepResult{Verdict: inconclusive("the kill came too late: %s; use a shorter delay", cmp.Or(misses...))}, nil
}

// interrupt starts or stops a peer, and kills it meanwhile. If the kill comes too late, miss says so.
func (t *Table) interrupt(ctx context.Context, f chaos.Fault, name string) (miss string, err error) {
	var hit bool
	if f.Into == chaos.Starting {
		hit, err = t.crew.InterruptStart(ctx, name, f.After, f.KillOptions)
	} else {
		hit, err = t.crew.InterruptStop(name, f.After, f.KillOptions)
	}
	if hit || err != nil {
		return "", err
	}
	return fmt.Sprintf("the %s of %s finished before the kill, which was due after %s", f.Into, name, f.After), nil
}

// interruptTimed calls interrupt for a fault of chaos or of a "faults" block. It reports whether
// the kill came in time, and notes the fault as skipped otherwise.
func (p *faultStep) interruptTimed(ctx context.Context, f chaos.Fault, name string) (hit bool, err error) {
	miss, err := p.interrupt(ctx, f, name)
	if miss != "" {
		p.skip(&p.skipped, f, "interrupted nothing: "+miss)
	}
	return miss == "", err
}
