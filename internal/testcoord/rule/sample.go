package rule

import (
	"context"
	"sync"
	"time"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/expect"
)

// This file takes single samples: it sends a probe's command (its Question) to a peer, and
// evaluates the reply. A sample without an answer is Silent if the peer runs, Absent if it is dead
// or frozen, and Failed if it is still starting.

// sample evaluates a probe at a peer. It returns when ctx ends, even if the peer has not answered.
// For long polling, pass the Result of an earlier sample as unless: the peer may then delay its
// answer until the result differs.
func (ev *Evaluator) sample(ctx context.Context, name string, probe expect.Probe, unless string) expect.Sample {
	number := ev.samples.Add(1)
	var reply record.Reply
	answered := probe.Question == "" // such a probe needs only what the coordinator already knows
	if !answered {
		reply, answered = ev.peers.Query(ctx, name, probe.Question, unless)
	}
	s := ev.sampleOf(name, probe, reply, answered)
	s.Number = number
	return s
}

// sampleOf evaluates a probe with the reply of a peer, if that has answered.
func (ev *Evaluator) sampleOf(name string, probe expect.Probe, reply record.Reply, answered bool) (s expect.Sample) {
	ev.peers.Inspect([]string{name}, func(p *record.Peer) {
		// The reply is outdated if the peer has restarted since it was sent.
		outdated := probe.Question != "" && reply.Life != p.Starts
		s = withoutAnswer(p)
		isUp := isSilent(s)
		if !isUp || !answered || outdated {
			return
		}
		s = probe.Evaluate(p, reply)
		s.Peer, s.Life, s.Invalid, s.WrongCode = name, p.Starts, reply.Invalid, reply.WrongCode
		if reply.Watchable { // the peer supports long polling for this command
			s.Result = reply.Result
		}
	})
	return s
}

// sampleWithoutAnswer returns what is known about a peer without its answer.
func (ev *Evaluator) sampleWithoutAnswer(name string) (s expect.Sample) {
	ev.peers.Inspect([]string{name}, func(p *record.Peer) { s = withoutAnswer(p) })
	s.Number = ev.samples.Add(1)
	return s
}

func withoutAnswer(p *record.Peer) expect.Sample {
	s := expect.Sample{Peer: p.Name, Life: p.Starts, Presence: expect.Absent, Seen: "it " + p.Status.Why}
	switch {
	case p.Status.Frozen:
	case p.Status.Up:
		s.Presence, s.Seen = expect.Silent, "no response yet"
	case p.Status.Wanted && !p.Status.Gone:
		s.Presence = expect.Failed // it is still starting
	}
	return s
}

// isRunning reports whether a peer takes commands, and nothing is about to end it.
func (ev *Evaluator) isRunning(name string) (runs bool) {
	ev.peers.Inspect([]string{name}, func(p *record.Peer) { runs = p.Status.Up && p.Status.Wanted && !p.Status.Away })
	return runs
}

// SampleAll asks peers at the same time. It does not wait for those that are dead, frozen or
// starting.
func (ev *Evaluator) SampleAll(ctx context.Context, limit time.Duration, names []string, probes Probes) []expect.Sample {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	out := make([]expect.Sample, len(names))
	var asking sync.WaitGroup
	for i, name := range names {
		out[i] = ev.sampleWithoutAnswer(name)
		if isUp := isSilent(out[i]); isUp {
			asking.Go(func() { out[i] = ev.sample(ctx, name, probes[name], "") })
		}
	}
	asking.Wait()
	return out
}

// WhereTrue asks each peer once, and returns those at which a condition is true. It leaves out
// peers that need more than a second to answer.
func (ev *Evaluator) WhereTrue(ctx context.Context, names []string, probes Probes) []string {
	return peersOf(filter(ev.SampleAll(ctx, time.Second, names, probes), isTrue))
}
