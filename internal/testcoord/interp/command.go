package interp

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/crew"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

func (f *stepRunner) runCommand(ctx context.Context, c *suite.Command) error {
	kills := f.coord.faults.WatchKills(f.names)
	sent, err := f.send(ctx, c)
	if inRepeat := f.round != ""; inRepeat && c.Mode == crew.MayFail {
		f.rec.Succeeded = new(slices.ContainsFunc(answersOf(sent), func(got *record.Peer) bool { return got.Err == "" }))
	}
	// Only the command of a server could run at another peer. Faults between steps are not meant to
	// meet commands.
	if met, waited := kills(); (met || waited) && f.coord.opt.Servers && f.coord.between == nil {
		f.rec.MetKill = &met
	}
	return err
}

// send runs the command at all peers at the same time, and waits for the results.
func (f *stepRunner) send(ctx context.Context, c *suite.Command) (crew.Commands, error) {
	lines, err := f.commandLines(c)
	if err != nil {
		return nil, err
	}
	// If the step fails, its explanation depends on whether the command is about membership.
	f.failure.topic.members = record.NamesMembers(c.Name)
	limit := f.commandLimit(c)
	late := fmt.Errorf("not done within %s", limit)
	if c.MayTimeOut {
		late = crew.ErrAllowedTimeout
	}
	ctx, cancel := context.WithTimeoutCause(ctx, limit, late)
	defer cancel()
	sent := f.coord.Send(ctx, f.names, lines)
	f.signalStarted() // if this step is in the background, the next one may start now
	trace, err := sent.Wait(c.Mode)
	f.trace.Add(trace)
	return sent, err
}

// answersOf returns the answers of commands that have ended.
func answersOf(sent crew.Commands) []*record.Peer {
	answers := make([]*record.Peer, len(sent))
	for i := range sent {
		answers[i] = sent.Answer(i)
	}
	return answers
}

func (f *stepRunner) commandLimit(c *suite.Command) time.Duration {
	return cmp.Or(c.Within.V, f.coord.opt.StepTimeout)
}

// commandLines returns the command line for each peer.
func (f *stepRunner) commandLines(c *suite.Command) ([]string, error) {
	lines := make([]string, len(f.names))
	for i, name := range f.names {
		var err error
		if lines[i], err = c.Line.Bind(f.varsAt(name)); err != nil {
			return nil, err
		}
	}
	return lines, nil
}
