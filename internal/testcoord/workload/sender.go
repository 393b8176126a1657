package workload

import (
	"context"
	"math/rand/v2"
	"sync"
	"time"
)

// sender is the part that the workloads of commands share.
type sender struct {
	*history
	abort    context.CancelCauseFunc
	used     int            // the number of values so far
	requests sync.WaitGroup // the goroutines of the requests that may stay open
	open     []openRequest  // guarded by mu; oldest first
}

// newSender also returns the context for all requests. The caller must call close.
func newSender(ctx context.Context, lab Lab, j Job) (*sender, context.Context) {
	ctx, abort := context.WithCancelCause(ctx)
	// Each job of a run gets its own stream of random numbers.
	chance := rand.New(rand.NewPCG(j.Seed, uint64(j.index)+2)) //nolint:gosec // the index is not negative
	return &sender{history: &history{Job: j, lab: lab, random: chance, turn: time.Now()}, abort: abort}, ctx
}

// close ends the requests that are still open.
func (r *sender) close() {
	r.abort(nil)
	r.requests.Wait()
}

// newValue returns a value that no request has had.
func (r *sender) newValue() int {
	r.used++
	return r.firstValue() + r.used - 1
}
