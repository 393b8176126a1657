package fault

import (
	"context"
	"fmt"
	"slices"

	"peerlab.example/peerlab/internal/chaos"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/network"
)

// resetNeeds explains why a reset may find nothing.
const resetNeeds = "the peers must have a TCP connection open at that moment"

// beginReset is Begin for a reset.
func (t *Table) beginReset(ctx context.Context, f chaos.Fault) (StepResult, error) {
	ends, err := t.reset(ctx, f, t.nextID(f))
	switch {
	case err != nil:
		return StepResult{}, err
	case ends == nil:
		return StepResult{Verdict: inconclusive("no connection to reset; %s", resetNeeds)}, nil
	}
	return StepResult{Details: []string{fmt.Sprintf("reset a connection between %s and %s", ends[0], ends[1])}}, nil
}

// playReset resets a connection, and lists the fault only if it has found one.
func (p *faultStep) playReset(ctx context.Context, f chaos.Fault) {
	ends, err := p.reset(ctx, f, idOf(p.timed(f)))
	if p.failOnError(f, err); ends == nil {
		p.unconnected = true
		p.skip(&p.skipped, f, "did not happen: no connection to reset")
		return
	}
	p.recordFault(f)
	p.reached.Store(true)
}

// reset resets a connection. The seed and the ID choose it, so other faults can be removed.
func (t *Table) reset(ctx context.Context, f chaos.Fault, id string) (ends []string, err error) {
	return t.crew.ResetConnection(ctx, f.Rule, network.KeyedRandom(t.config.Seed, id))
}

// dropUnconnectedResets keeps resets away from the peers that are known to have no connection. If that is unknown,
// another kind comes first, because a step fails if its only fault finds nothing.
func (d *randomRun) dropUnconnectedResets(free map[chaos.Kind][]string) {
	switch {
	case !slices.Contains(d.Kinds, chaos.Reset):
	case d.Connected != nil:
		free[chaos.Reset] = phrase.Only(free[chaos.Reset], d.Connected())
		if len(d.Kinds) == 1 && len(free[chaos.Reset]) == 0 {
			d.play.unconnected = true
		}
	case len(d.Kinds) > 1 && !d.play.reached.Load():
		delete(free, chaos.Reset)
	}
}
