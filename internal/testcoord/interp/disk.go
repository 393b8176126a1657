package interp

import (
	"slices"
	"sync"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/fault"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// syncFaults tracks the lines that made disks fail or slow. They affect only syncs, which later
// steps cause, so only the end of the run shows whether a line had any effect.
type syncFaults struct {
	mu    sync.Mutex
	lines []*syncFaultLine // guarded by mu
}

// syncFaultLine is one such line of the suite. In a loop, it runs several times.
type syncFaultLine struct {
	step  *suite.Step
	peers []string
	// reached has a function for each time that the line ran. It returns the peers at which that
	// fault has failed or delayed a sync so far.
	reached []func() []string
}

func (all *syncFaults) add(step *suite.Step, peers []string, reached func() []string) {
	all.mu.Lock()
	defer all.mu.Unlock()
	i := slices.IndexFunc(all.lines, func(l *syncFaultLine) bool { return l.step == step })
	if i < 0 {
		i, all.lines = len(all.lines), append(all.lines, &syncFaultLine{step: step})
	}
	l := all.lines[i]
	l.peers, l.reached = append(l.peers, phrase.Without(peers, l.peers)...), append(l.reached, reached)
}

// idle returns the peers at which the line has never affected a sync.
func (l *syncFaultLine) idle() []string {
	idle := l.peers
	for _, reached := range l.reached {
		idle = phrase.Without(idle, reached())
	}
	return idle
}

// checkSyncFaults makes a line inconclusive if it has reached no sync, and warns if it has missed some of its peers.
// All steps must have ended.
func (c *Coordinator) checkSyncFaults() {
	for _, l := range c.syncFaults.lines {
		idle := l.idle()
		if len(idle) == 0 {
			continue
		}
		why := "the fault reached no sync of " + phrase.JoinFirst(idle, 8, ", ")
		if len(idle) < len(l.peers) {
			warning := record.Unapplied.At(idle, "%s: %s; %s", l.step.Text, why, fault.SyncNeeds).About(l.step.Text)
			c.opt.Book.Write(record.Change{Warning: &warning})
			continue
		}
		line := record.Invariant{Name: "disk", Place: l.step.Place, Text: l.step.Text, Start: c.Now()}
		c.recordInvariant(line, record.Inconclusive.Verdict("%s; %s", why, fault.SyncNeeds), checkTopic{}, false)
	}
}
