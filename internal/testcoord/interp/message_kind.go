package interp

import (
	"cmp"
	"slices"
	"sync"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// namedKinds collects the kinds of messages that the faults of a suite select, for example to drop
// only one type of request. A misspelled kind would silently match nothing, and only the end of the
// run shows whether any peer has sent it.
type namedKinds struct {
	mu    sync.Mutex
	names []namedKind // guarded by mu
}

type namedKind struct {
	step *suite.Step
	kind network.Channel
}

func (all *namedKinds) add(step *suite.Step, r network.Fault) {
	all.mu.Lock()
	defer all.mu.Unlock()
	for _, kind := range r.MessageKinds() {
		named := namedKind{step, kind}
		if r.Kind != "" && !slices.Contains(all.names, named) { // Kind is "" for a no-op, such as a loss of 0%
			all.names = append(all.names, named)
		}
	}
}

// checkMessageKinds makes a line inconclusive if no peer has ever sent a kind that it names. A kind that was
// only sent on other links or at other times is enough, because a suite may block a message as a precaution.
// All steps must have ended.
func (c *Coordinator) checkMessageKinds() {
	sent := c.SentKinds()
	texts := phrase.Each(sent, func(kind network.Channel) string { return string(kind) })
	for _, named := range c.namedKinds.names {
		if slices.ContainsFunc(sent, named.kind.Includes) {
			continue
		}
		line := record.Invariant{Name: "fault", Place: named.step.Place, Text: named.step.Text, Start: c.Now()}
		const why = "the fault reached nothing: no peer sent %s; the message kinds of this run: %s"
		known := cmp.Or(phrase.JoinFirst(texts, 20, ", "), "none")
		c.recordInvariant(line, record.Inconclusive.Verdict(why, named.kind, known), checkTopic{}, false)
	}
}
