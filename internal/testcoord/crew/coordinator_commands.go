package crew

import (
	"context"
	"errors"
	"strings"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/peer/agent"
	"peerlab.example/peerlab/internal/record"
	testcoordv1 "peerlab.example/peerlab/proto/peerlab/testcoord/v1"
)

// Usually, a peer runs its own commands. But a third-party server cannot, so the coordinator runs
// some commands on behalf of a peer: those of Program.Commands, such as an HTTP request to the
// server, and the queries for its resource usage (gauges) and its traffic counters.

// StatusError is the error of an HTTP request whose answer has a status of 400 or more.
type StatusError struct {
	Status int
	Text   string
}

func (e *StatusError) Error() string { return e.Text }

// runsAtCoordinator reports whether the coordinator runs this line for a peer.
func (c *Crew) runsAtCoordinator(p *peer, line string) bool {
	if line == agent.TrafficQuestion {
		return c.opt.Meter != nil
	}
	if isGauge(line) {
		return true
	}
	if p.commands == nil {
		return false
	}
	words, _ := command.Split(line) // the peer reports mistakes
	spec, _ := p.commands.Find(words)
	return spec != nil
}

// runAtCoordinator starts one of the commands that the coordinator runs for a peer. The caller holds the lock.
func (c *Crew) runAtCoordinator(k *call, line string) {
	ctx, cancel := context.WithCancel(context.Background())
	k.cancel = cancel
	c.group.Go(func() {
		defer cancel()
		var out strings.Builder
		var o command.Outcome
		var cut error
		switch {
		case k.traffic && c.opt.Meter != nil:
			o = c.readMeter(ctx, k.instance)
		case isGauge(line):
			o = c.answerGauge(ctx, k.instance, Gauge(line))
		default:
			ctx := context.WithValue(ctx, cutKey{}, &cut)
			o = (&command.Executor{Table: k.peer.commands}).Execute(ctx, line, &app.Env{Out: &out, Remote: true})
		}
		c.mu.Lock()
		defer c.mu.Unlock()
		if isClosed(k.ended) {
			return
		}
		if cut != nil && k.failsIfCut {
			k.passedButCut, o = o.Err == nil, command.Outcome{Err: cut}
			out.Reset()
		}
		k.connectionCut = errors.Is(o.Err, errCut)
		k.cut = record.Cut{Output: o.Cut, Result: o.Cut}
		k.addOutput(strings.ToValidUTF8(out.String(), "\ufffd"))
		k.end, k.done = c.nextTimestamp(), &testcoordv1.Done{ResultJson: o.JSON, Usage: o.Usage(), NoEffect: command.NoEffect(o.Err)}
		if o.Err != nil {
			k.done.Error = strings.ToValidUTF8(o.Err.Error(), "\ufffd")
		}
		if failed, ok := errors.AsType[*OutputError](o.Err); ok && !k.outsideSuite {
			k.setFailedOutput(failed.Output)
		}
		if failed, ok := errors.AsType[*StatusError](o.Err); ok {
			k.status = failed.Status
		}
		if errors.Is(o.Err, ErrNotRun) {
			k.err = o.Err
		}
		c.notifyCommandEnded(k)
		c.finishCalls(k.instance)
	})
}
