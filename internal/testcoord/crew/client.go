package crew

import (
	"context"
	"slices"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
)

// A client is a peer that passes requests on to the servers. It is part of the test, so its
// failures must not look like those of the system under test.

// Servers is like Present, but leaves out the clients and the jobs.
func (c *Crew) Servers() []string { return phrase.Without(c.WithoutJobs(), c.opt.Clients) }

// AfterClientFails calls do once a client has crashed or written a malformed answer, unless stop is
// called before. ReportDeaths records that failure.
func (c *Crew) AfterClientFails(do func()) (stop func() bool) {
	return context.AfterFunc(c.clientsWork, do)
}

// BlameClient fails the run because of a line that a client has written. Only the first mistake of
// each client is reported.
func (c *Crew) BlameClient(name, line string, mistake error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	p := c.peers[name]
	if slices.Contains(p.panicKinds, malformedAnswer) {
		return
	}
	p.panicKinds = append(p.panicKinds, malformedAnswer)
	v := record.Verdict{
		Summary: c.subject(name) + " wrote a malformed answer: " + phrase.Clean(cutLine(mistake.Error())),
		Kind:    malformedAnswer,
		Details: []string{phrase.Clean(cutLine(line))},
	}
	c.panics = append(c.panics, recoveredPanic{verdict: v, peer: name, at: c.Now()})
	c.clientFailed()
}

func (c *Crew) isClient(name string) bool { return slices.Contains(c.opt.Clients, name) }

// subject returns what a failure calls a peer.
func (c *Crew) subject(name string) string {
	if c.isClient(name) {
		return "the client " + name
	}
	return name
}
