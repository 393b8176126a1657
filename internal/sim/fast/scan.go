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

// outputScanner runs a command on a peer at regular intervals of a replay, to find the virtual
// times at which its output changes. It calls the command directly, from a goroutine of the
// coordinator. Sending the peer a request would wake its goroutines, and so change the rest of the
// run.
type outputScanner struct {
	sim     *simulation
	last    string      // the result of the previous call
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
	// The peer's own executor would emit an event for the command.
	silent := command.Executor{Table: executor.Table, AllowCode: true}
	var out strings.Builder
	outcome := silent.Execute(ctx, scan.Command, &app.Env{Out: &out, Remote: true})
	return fmt.Sprintln(out.String(), outcome.Err)
}
