package inside

import (
	"os"
	"os/signal"
	"syscall"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/testcoord/program"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// trace lets the host record the output and the sockets of the peers. These events pass through the
// coordinator only if the suite asks for them.
func trace(c *suite.Coordinator, kind program.Kind) {
	members := kind == program.Own || kind == program.Service
	askJSON(sim.Trace, "", sim.Tracing{Now: c.Now(), Members: members})
	c.OnReveal = func() {
		more := make(chan os.Signal, 1)
		signal.Notify(more, syscall.Signal(sim.MoreOverheard))
		c.Reveal(overheard()...)
		go func() { // until the machine ends
			for range more {
				for _, e := range overheard() {
					c.Overhear(e.Event)
				}
			}
		}()
	}
}

func overheard() (events []record.Event) {
	askFile(sim.Overheard, "", sim.OverheardFile, &events)
	return events
}
