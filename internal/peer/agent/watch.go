package agent

import (
	"context"
	"time"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/event"
	testcoordv1 "peerlab.example/peerlab/proto/peerlab/testcoord/v1"
)

// The pause between two runs of a watched command is a hundred times as long as the command, within
// these limits. So a command that asks other peers does not become a load.
const (
	shortestPause = 25 * time.Millisecond
	longestPause  = 100 * time.Millisecond
)

// watch repeats the command of r until its result differs from r.Unless, the result that the
// coordinator already knows. This costs far less than polling by the coordinator. The pause between
// two runs ends early if another command ends or an application logs an event, since the result may
// have changed then.
func (a *agent) watch(ctx context.Context, r *testcoordv1.Run) command.Outcome {
	start := time.Now() // when the latest run of the command began
	wokenEarly := false // whether activity ended the latest pause
	return a.exec.Repeat(ctx, r.GetLine(), func(result string) bool {
		if result != r.GetUnless() {
			return false
		}
		events := a.log.Read(a.log.Last())
		took := time.Since(start)
		pause := min(max(100*took, shortestPause), longestPause)
		// The watched command itself may cause such events, so keep it from spinning.
		if wokenEarly {
			time.Sleep(pause / 4)
		}
		wokenEarly = awaitActivity(ctx, events, pause)
		start = time.Now()
		return ctx.Err() == nil
	})
}

// awaitActivity reports whether a command ends or an application logs an event within a time.
func awaitActivity(ctx context.Context, events *event.Reader, limit time.Duration) bool {
	ctx, stop := context.WithTimeout(ctx, limit)
	defer stop()
	for ctx.Err() == nil {
		if e, _, _ := events.Next(ctx); e.GetCustom() != nil || e.GetCommand() != nil {
			return true
		}
	}
	return false
}
