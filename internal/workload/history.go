package workload

import (
	"context"
	"math/rand/v2"
	"sync"
	"time"

	"peerlab.example/peerlab/internal/sleep"
)

// history sets the pace of a workload's requests, and keeps their operations.
type history struct {
	Settings
	peers []string
	now   func() time.Duration // returns the time of the run

	mu      sync.Mutex
	chance  *rand.Rand   // guarded by mu
	turn    time.Time    // guarded by mu; of the latest request
	moments int          // guarded by mu; the number of starts and ends of operations so far
	ops     []*Operation // guarded by mu; in the order of their starts
}

// nextTurn returns the time of the next request, at the rate of the settings.
func (h *history) nextTurn() time.Time {
	h.mu.Lock()
	defer h.mu.Unlock()
	if late := time.Now().Add(-100 * time.Millisecond); h.turn.Before(late) {
		h.turn = late // do not make up for the time in which all clients were busy
	}
	h.turn = h.turn.Add(time.Duration(h.chance.Float64() * 2 / h.Rate * float64(time.Second)))
	return h.turn
}

// wait waits for a turn. It returns false if ctx ends before that.
func wait(ctx context.Context, turn time.Time) bool {
	return sleep.For(ctx, time.Until(turn)) == nil && ctx.Err() == nil
}

// add adds an operation, which lasts as long as perform.
func (h *history) add(o *Operation, perform func()) {
	h.mu.Lock()
	o.Start, o.from = h.now(), h.moments
	h.moments++
	h.ops = append(h.ops, o)
	h.mu.Unlock()
	perform()
	h.mu.Lock()
	o.End, o.to = h.now(), h.moments
	h.moments++
	h.mu.Unlock()
}
