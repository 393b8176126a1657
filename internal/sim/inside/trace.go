package inside

import (
	"os"
	"sync"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/testcoord/interp"
	"peerlab.example/peerlab/internal/testcoord/program"
)

// startTrace tells the host, which simulates the machines, to record the output and the network
// traffic of the peers. The host normally writes these events straight to the record. The
// coordinator gets those that a program announces in its log, and gets all once a step of the suite
// needs them, which calls OnReveal.
func startTrace(c *interp.Coordinator, kind program.Kind) {
	// These kinds of peers use peerlab's own gossip and gRPC.
	members := kind == program.Own || kind == program.Service
	more := make(chan os.Signal, 1)
	notify(more, sim.MoreCaptured)
	askJSON(sim.Trace, "", sim.TraceArgs{Now: c.Now(), Members: members})
	var fetching sync.Mutex // keeps the events in order
	c.OnReveal = func() {
		fetching.Lock()
		defer fetching.Unlock()
		c.ExposeLogLines(fetch(sim.Reveal, sim.RevealedFile)...)
	}
	c.SearchLogs = func(value string) (lines []record.Event) {
		fetching.Lock()
		defer fetching.Unlock()
		ask(sim.SearchLogs, "", value)
		readAnswer(sim.LogLinesFile, &lines)
		return lines
	}
	go func() { // until the machine ends
		for range more {
			fetching.Lock()
			for _, e := range fetch(sim.FetchCaptured, sim.CapturedFile) {
				c.CaptureEvent(e.Event)
			}
			fetching.Unlock()
		}
	}()
}

func fetch(what sim.Control, file string) (events []record.Event) {
	askFile(what, "", file, &events)
	return events
}
