package host

import (
	"os"
	"strconv"

	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/sim/machine"
	"peerlab.example/peerlab/internal/testcoord/crew"
)

// gauge handles sim.Gauge.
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
	case g == crew.Goroutines:
		return sim.Gauged{Value: p.Usage.Goroutines}
	}
	heap, err := p.LiveHeap()
	if err != nil {
		return sim.Gauged{Err: err.Error()}
	}
	return sim.Gauged{Value: heap}
}
