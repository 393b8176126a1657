package inside

import (
	"os"
	"os/signal"

	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/testcoord/crew"
)

// Stall asks the host of the simulation to pause a goroutine of the process, as s describes. Once a
// goroutine has been paused, it calls paused with that goroutine's place in the code. end ends the
// fault. Stall implements crew.Staller.
func (p *process) Stall(s crew.Stall, paused func(site string)) (end func()) {
	news, done := make(chan os.Signal, 1), make(chan struct{})
	notify(news, sim.Stalled)
	askJSON(sim.BeginStall, p.id, s)
	go func() {
		defer close(done)
		for range news { // the signal may be about another stall
			if askJSON(sim.StallSite, p.id, s) == 1 {
				site, _ := os.ReadFile(sim.SiteFile) // the host has just written it
				paused(string(site))
				return
			}
		}
	}()
	return func() {
		signal.Stop(news)
		close(news)
		<-done
		askJSON(sim.EndStall, p.id, s)
	}
}
