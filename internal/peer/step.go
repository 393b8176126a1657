package peer

import (
	"context"
	"fmt"
	"time"

	"peerlab.example/peerlab/app"
)

// A step is one operation of the peer's life cycle, such as init, member join or member leave. Only
// one step runs at a time: it holds Peer.busy, a channel that is used as a lock.

// ErrInterrupted is returned by a step that was stopped because the peer is leaving the group. It
// matches context.Canceled.
var ErrInterrupted error = interruptedError{}

type interruptedError struct{}

func (interruptedError) Error() string        { return "stopped, because the peer is leaving the group" }
func (interruptedError) Is(target error) bool { return target == context.Canceled }

// stepCheckInterval is how long a step waits before it checks why the running step does not end.
const stepCheckInterval = time.Second

// These values of beginStep's parameter leaving say whether the new step leaves the group.
const leavingStep, ordinaryStep = true, false

// beginStep waits until no other step runs, and takes the lock. The caller calls release when its
// step is done. If leaving is set, the new step leaves the group, and cancels the running step.
// Otherwise, beginStep fails if the running step waits for a bootstrap service that does not
// answer. The returned context ends when the peer closes.
func (p *Peer) beginStep(ctx context.Context, leaving bool) (_ context.Context, release func(), err error) {
	for waiting := true; waiting; {
		if stop := p.stopStep.Load(); stop != nil && leaving {
			(*stop)(ErrInterrupted)
		}
		select {
		case p.busy <- struct{}{}:
			waiting = false
		case <-ctx.Done():
			return nil, nil, fmt.Errorf("another step of %s is still running: %w", p.cfg.Name, context.Cause(ctx))
		case <-time.After(stepCheckInterval):
			if !leaving && p.awaitingBootstrap.Load() {
				return nil, nil, fmt.Errorf("an earlier step is still waiting for the bootstrap service %s, which does not answer; "+
					"start the service, or stop waiting with member leave", p.cfg.BootstrapAddr)
			}
		}
	}
	ctx, cancel := context.WithCancelCause(ctx)
	unregister := context.AfterFunc(p.ctx, func() { cancel(nil) })
	if !leaving { // no other step stops one that leaves the group
		p.stopStep.Store(&cancel)
	}
	return ctx, func() {
		p.stopStep.Store(nil)
		unregister()
		cancel(nil)
		<-p.busy
	}, nil
}

// exclusive returns a command that runs while no other step runs.
func (p *Peer) exclusive(f commandFunc) commandFunc {
	return func(ctx context.Context, env *app.Env, args app.Args) (any, error) {
		ctx, release, err := p.beginStep(ctx, ordinaryStep)
		if err != nil {
			return nil, err
		}
		defer release()
		return f(ctx, env, args)
	}
}
