//go:build linux && amd64

package rebuilt

import (
	"debug/buildinfo"
	"time"

	"golang.org/x/sys/unix"

	stacks "peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/sim/native/wire"
)

// Goroutines lists the goroutines of a paused simulated program, for the detection of leaks. It
// does not affect the run. Each is described by its place in the user's code, and those without one
// are left out. It returns nil while the whole program sleeps in C code.
func (p *instance) Goroutines() (all []sim.Goroutine) {
	if p.wholeProcessSleeps {
		return nil
	}
	p.activate()
	if p.Ended() {
		return nil
	}
	h := p.header
	// After OrderList, the program makes one SysGoroutine call for each goroutine, with its stack
	// in Text and its start time in Arg[0]. Turn runs the program until its next call.
	h.Order, h.Next = wire.OrderList, wire.DoReturn
	for p.Turn() && h.Trap == wire.SysGoroutine {
		stack := unix.ByteSliceToString(h.Text[:])
		if function, place, found := stacks.UsersLine(stack, p.program.mainModule()); found {
			all = append(all, sim.Goroutine{Function: function, Place: place, Started: time.Duration(h.Arg[0])})
		}
	}
	return all
}

// mainModule returns the path of the program's main module, or "" if that is unknown.
func (p *Program) mainModule() string {
	if p.build == nil {
		p.build = new(buildinfo.BuildInfo)
		if info, err := buildinfo.ReadFile(p.File); err == nil {
			p.build = info
		}
	}
	return p.build.Main.Path
}
