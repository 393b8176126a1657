package host

import (
	"os"
	"strconv"

	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/sim/machine"
	"peerlab.example/peerlab/internal/testcoord/crew"
)

// gauge measures the open sockets, the goroutines or the memory of a simulated process, at the
// request of the coordinator. name is the ID of the process.
func gauge(w *machine.World, name string, g crew.Gauge) sim.Gauged {
	id, _ := strconv.ParseInt(name, 10, 32) // comes from package inside
	p := w.Process(int32(id))
	switch {
	case p == nil:
		return sim.Gauged{Err: os.ErrProcessDone.Error()}
	case !p.Begun():
		return sim.Gauged{Early: true}
	case g == crew.Sockets:
		return sim.Gauged{Value: p.Sockets()}
	case g == crew.Goroutines && p.SeesRealFiles:
		return sim.Gauged{Err: "an unmodified program does not tell its goroutines"}
	case g == crew.Goroutines:
		return sim.Gauged{Value: p.Usage.Goroutines}
	}
	// The remaining gauge is memory. Only a rebuilt Go program can report its live heap. An
	// unmodified program, which is the kind that sees real files, is measured from outside.
	weigh := p.LiveHeap
	if p.SeesRealFiles {
		weigh = p.Weigh
	}
	bytes, err := weigh()
	if err != nil {
		return sim.Gauged{Err: err.Error()}
	}
	return sim.Gauged{Value: bytes}
}
