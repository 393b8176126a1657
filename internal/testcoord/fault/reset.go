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

// beginReset runs a step that resets one TCP connection. The step is inconclusive if there is none.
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

// playReset resets a connection for chaos or a "faults" block. It records the fault only if it has
// found a connection.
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

// reset resets one of the connections that f selects, and returns the peers at its ends, or nil.
// Only the seed and id choose it, so the choice stays when shrinking removes other faults.
func (t *Table) reset(ctx context.Context, f chaos.Fault, id string) (ends []string, err error) {
	return t.crew.ResetConnection(ctx, f.Rule, network.KeyedRandom(t.config.Seed, id))
}

// dropUnconnectedResets edits free, the peers that each kind of random fault can hit, so that
// resets go only to peers with a connection. If the connections are unknown, it allows no reset
// until a fault of another kind has had an effect, because a step fails if its only fault finds
// nothing.
func (r *randomRun) dropUnconnectedResets(free map[chaos.Kind][]string) {
	switch {
	case !slices.Contains(r.Kinds, chaos.Reset):
	case r.Connected != nil:
		free[chaos.Reset] = phrase.Only(free[chaos.Reset], r.Connected())
		if len(r.Kinds) == 1 && len(free[chaos.Reset]) == 0 {
			r.step.unconnected = true
		}
	case len(r.Kinds) > 1 && !r.step.reached.Load():
		delete(free, chaos.Reset)
	}
}
