package fast

import (
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/sim/seeded"
)

// stallLooks is after how many looks without progress the stacks are taken. That stops all goroutines, so it
// happens once in each stall. It grows by words.Scale.
const stallLooks = 4

// progress tells whether the virtual time of a run moves, and otherwise what holds it up.
type progress struct {
	patience int                 // see stallLooks
	show     func(time.Duration) // gets the virtual time at each look

	start   time.Time    // of the run, in virtual time
	now     atomic.Int64 // since start
	changes atomic.Int64 // of the record; thousands of peers start in no virtual time

	// Only look uses these.
	last   uint64
	still  int
	stacks []string
}

// beat notes the virtual time.
func (p *progress) beat() { p.now.Store(int64(time.Since(p.start))) }

// look is the function for sim.Output.Watch.
func (p *progress) look() (steps uint64, why string) {
	p.show(time.Duration(p.now.Load()))
	steps = uint64(p.now.Load() + p.changes.Load()) //nolint:gosec // both are positive
	if steps != p.last {
		p.last, p.still, p.stacks = steps, 0, nil
	}
	if p.still++; p.still == p.patience {
		p.stacks = command.WaitLines(holdingTime(command.AllStacks()))
	}
	why = "no progress: a peer or a rule is in an endless loop, or a lock is never released"
	if seeded.Built {
		why += "; a loop that waits for another goroutine needs runtime.Gosched, or --no-build"
	}
	return steps, strings.Join(append([]string{why}, p.stacks...), "\n")
}

// holdingTime returns the stacks of the goroutines that keep virtual time from moving: they run, or wait for a lock.
func holdingTime(stacks string) string {
	all := slices.DeleteFunc(strings.Split(stacks, "\n\n"), func(stack string) bool {
		first, _, _ := strings.Cut(stack, "\n")
		return idIn(stack) == "" || strings.Contains(first, "(durable)")
	})
	return strings.Join(all, "\n\n")
}
