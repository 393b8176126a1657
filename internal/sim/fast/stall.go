package fast

import (
	"slices"
	"strings"
	"sync/atomic"

	"peerlab.example/peerlab/internal/command"
)

// stallLooks is after how many looks without progress the stacks are taken. That stops all goroutines, so it
// happens once in each stall.
const stallLooks = 4

// progress tells whether the virtual time of a run moves, and otherwise what holds it up.
type progress struct {
	now atomic.Uint64

	// Only look uses these.
	last   uint64
	still  int
	stacks []string
}

// look is the function for sim.Output.Watch.
func (p *progress) look() (now uint64, why string) {
	if now = p.now.Load(); now != p.last {
		p.last, p.still, p.stacks = now, 0, nil
	}
	if p.still++; p.still == stallLooks {
		p.stacks = command.WaitLines(holdingTime(command.AllStacks()))
	}
	why = "no progress: a peer or a rule is in an endless loop, or a lock is never released"
	return now, strings.Join(append([]string{why}, p.stacks...), "\n")
}

// holdingTime returns the stacks of the goroutines that keep virtual time from moving: they run, or wait for a lock.
func holdingTime(stacks string) string {
	all := slices.DeleteFunc(strings.Split(stacks, "\n\n"), func(stack string) bool {
		first, _, _ := strings.Cut(stack, "\n")
		return idIn(stack) == "" || strings.Contains(first, "(durable)")
	})
	return strings.Join(all, "\n\n")
}
