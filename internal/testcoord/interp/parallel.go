package interp

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"peerlab.example/peerlab/internal/testcoord/crew"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// runParallel runs all steps at the same time. Without KeepGoing, a failure interrupts the others.
func (f *stepRunner) runParallel(ctx context.Context, body []*suite.Step) bool {
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	meet := &barrierGroup{}
	for _, s := range body {
		meet.branches = append(meet.branches, &parallelBranch{barrierGroup: meet, line: s.Line})
	}
	good := make([]bool, len(body))
	var running sync.WaitGroup
	for i, s := range body {
		in := f.nested()
		in.branch, in.jobs = meet.branches[i], &[]*backgroundStep{}
		running.Go(func() {
			good[i] = in.steps(ctx, []*suite.Step{s})
			// Wait for the background steps of the branch, or interrupt them if it has failed.
			good[i] = in.endJobs(!good[i] && !f.keepGoing) == nil && good[i]
			if !good[i] && !f.keepGoing {
				stop(crew.ErrOtherStepFailed)
			}
			in.branch.leave()
		})
	}
	running.Wait()
	return !slices.Contains(good, false)
}

const barrierTimeout = 5 * time.Minute

// runBarrier waits until all running branches of the parallel block have reached a barrier with the
// same name.
func (f *stepRunner) runBarrier(ctx context.Context, a *suite.Barrier) error {
	select {
	case err := <-f.branch.arrive(a.Name.V, f.step.Line):
		return err
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-time.After(barrierTimeout):
		return fmt.Errorf("not all branches reached the barrier within %s; missing: %s", barrierTimeout, strings.Join(f.branch.missing(), ", "))
	}
}

// barrierGroup manages the barriers of a parallel block.
type barrierGroup struct {
	mu       sync.Mutex
	branches []*parallelBranch // guarded by mu; those that have not ended
}

// parallelBranch is a branch of a parallel block. The lock of the barrierGroup guards the barrier.
type parallelBranch struct {
	*barrierGroup
	line int

	barrier string     // the name of the barrier at which the branch waits
	at      int        // the line of that barrier
	pass    chan error // receives the result of the wait; nil if the branch does not wait
}

// arrive returns a channel with the result of the wait at a barrier.
func (b *parallelBranch) arrive(barrier string, line int) <-chan error {
	b.mu.Lock()
	defer b.mu.Unlock()
	pass := make(chan error, 1)
	b.barrier, b.at, b.pass = barrier, line, pass
	b.release()
	return pass
}

// leave removes a branch that has ended.
func (b *parallelBranch) leave() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.branches = slices.DeleteFunc(b.branches, func(other *parallelBranch) bool { return other == b })
	b.release()
}

// missing describes the branches that have not arrived, by their lines.
func (g *barrierGroup) missing() []string {
	g.mu.Lock()
	defer g.mu.Unlock()
	var out []string
	for _, b := range g.branches {
		if b.pass == nil {
			out = append(out, fmt.Sprint("line ", b.line))
		}
	}
	return out
}

// release lets all branches continue if all have arrived. If they wait at different barriers, they
// would wait forever, so each of them gets an error. The caller holds the lock.
func (g *barrierGroup) release() {
	var err error
	for _, b := range g.branches {
		if b.pass == nil {
			return
		}
		if first := g.branches[0]; b.barrier != first.barrier {
			err = fmt.Errorf("branches wait at different barriers, so none can continue: %q in line %d, %q in line %d", first.barrier, first.at, b.barrier, b.at)
		}
	}
	for _, b := range g.branches {
		b.pass <- err
		b.pass = nil
	}
}
