package crew

import (
	"context"
	"errors"
	"slices"
	"time"

	"peerlab.example/peerlab/internal/testcoord/expect"
	"peerlab.example/peerlab/internal/testcoord/record"
	testcoordv1 "peerlab.example/peerlab/proto/peerlab/testcoord/v1"
)

// Sample evaluates a probe at a peer. Its question is no operation, and leaves no event and no output.
// Sample returns when ctx ends, even if the peer has not answered. If unless is the Result of an earlier
// sample, the peer may wait until it has another.
func (c *Crew) Sample(ctx context.Context, name string, probe expect.Probe, unless string) expect.Sample {
	var k *call
	if probe.Question != "" {
		k = c.send(ctx, name, &testcoordv1.Run{Line: probe.Question, Quiet: true, Unless: unless}, true)
		select {
		case <-k.ended:
		case <-ctx.Done():
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	p := c.peers[name]
	s := p.unanswered()
	switch {
	case s.Presence != expect.Silent:
	case k == nil:
		s = probe.Look(&p.Peer, expect.Reply{})
	case k.instance != p.instance || k.done == nil:
	case k.err == nil || errors.Is(k.err, ErrNotRun):
		reply := expect.Reply{Err: k.done.GetError(), Result: k.done.GetResultJson(), Output: k.output.String()}
		s = probe.Look(&p.Peer, reply)
		s.Invalid = k.done.GetUsage() || k.err != nil
		if k.instance.session != nil && !p.hasCommand(probe.Question) {
			s.Result = reply.Result
		}
	}
	s.Peer, s.Life = name, p.starts
	return s
}

// Unanswered returns what is known about a peer without its answer.
func (c *Crew) Unanswered(name string) expect.Sample {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.peers[name].unanswered()
}

func (p *peer) unanswered() expect.Sample {
	s := expect.Sample{Peer: p.Name, Life: p.starts, Presence: expect.Absent, Seen: "it " + p.Status.Why}
	switch {
	case p.Status.Frozen:
	case p.Status.Up:
		s.Presence, s.Seen = expect.Silent, "it has not answered"
	case p.Status.Wanted && !p.Status.Gone:
		s.Presence = expect.Failed
	}
	return s
}

// EndOf returns when a process of a peer ended, or the current time if it runs. life is as in a Sample.
func (c *Crew) EndOf(name string, life int) time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, i := range slices.Backward(c.instances) {
		if i.peer.Name == name && i.n+1 == life && i.Ended() {
			return i.To
		}
	}
	return c.Now()
}

// EventsOf returns the events of all lives of a peer. The caller must not change them.
func (c *Crew) EventsOf(name string) []record.Event {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.peers[name].Events
}
