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

// Goroutines lists the goroutines of a paused guest for a sim.Census, without any effect on the
// run. It returns nil while the whole guest sleeps in C code.
func (p *instance) Goroutines() (all []sim.Goroutine) {
	if p.wholeProcessSleeps {
		return nil
	}
	if p.activate(); p.Ended() {
		return nil
	}
	h := p.header
	for h.Order, h.Next = wire.OrderList, wire.DoReturn; p.Turn() && h.Trap == wire.SysGoroutine; {
		if function, place, found := stacks.UsersLine(unix.ByteSliceToString(h.Text[:]), p.program.mainModule()); found {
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
