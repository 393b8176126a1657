package fast

import (
	"context"
	"fmt"
	"strings"
	"time"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/sim"
)

// outputScanner finds the virtual times at which the output of a command changes, for a sim.Scan.
// It calls the command directly, in the coordinator's group. A request would wake goroutines of the
// peer, and so change the rest of the run.
type outputScanner struct {
	sim     *simulation
	last    string
	pending chan string // gets the result of a call that has not returned in time, or is nil
}

// run scans until a time, and returns the times of the calls that had a new result.
func (s *outputScanner) run(ctx context.Context, scan *sim.Scan, until time.Time) (changes []time.Time) {
	for at := time.Now(); at.Before(until); at = at.Add(sim.ScanEvery) {
		if s.pending == nil {
			s.pending = make(chan string, 1)
			go func(to chan<- string) { to <- s.call(ctx, scan) }(s.pending)
		}
		time.Sleep(time.Until(at.Add(sim.ScanEvery)))
		result := "waiting"
		select {
		case result = <-s.pending:
			s.pending = nil
		default:
		}
		if result != s.last {
			changes = append(changes, at)
		}
		s.last = result
	}
	return changes
}

func (s *outputScanner) call(ctx context.Context, scan *sim.Scan) string {
	executor := s.sim.machines[scan.Peer].executor.Load()
	if executor == nil {
		return "down"
	}
	ctx, cancel := context.WithTimeout(ctx, 10*sim.ScanEvery) // a killed peer may never release a lock
	defer cancel()
	silent := command.Executor{Table: executor.Table, AllowCode: true} // that of the peer would emit an event
	var out strings.Builder
	outcome := silent.Execute(ctx, scan.Command, &app.Env{Out: &out, Remote: true})
	return fmt.Sprintln(out.String(), outcome.Err)
}
