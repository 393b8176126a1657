//go:build peerlab_seeded

// This file is added to Go's package sync. In a deterministic run, a Pool is a stack that the
// garbage collector never empties. It needs no lock, because only one goroutine runs at a time.

package sync

import (
	"internal/race"
	"runtime"
)

// seededStack returns the stack for the caller's role. Each role has its own, so that main and the
// coordinator do not change what peers find in a pool.
func (p *Pool) seededStack() *poolChain { return &p.seeded[runtime.SeededRole()] }

func (p *Pool) seededPut(x any) {
	if x == nil {
		return
	}
	if race.Enabled {
		race.ReleaseMerge(poolRaceAddr(x))
	}
	race.Disable()
	runtime_procPin() // so that no other goroutine gets to run at the atomic loads in pushHead
	p.seededStack().pushHead(x)
	runtime_procUnpin()
	race.Enable()
}

func (p *Pool) seededGet() any {
	race.Disable()
	runtime_procPin()
	x, _ := p.seededStack().popHead()
	runtime_procUnpin()
	race.Enable()
	if x == nil && p.New != nil {
		return p.New()
	}
	if x != nil && race.Enabled {
		race.Acquire(poolRaceAddr(x))
	}
	return x
}
