package crew

import (
	"context"
	"encoding/json"
	"time"

	"peerlab.example/peerlab/internal/record"
	testcoordv1 "peerlab.example/peerlab/proto/peerlab/testcoord/v1"
)

// A suite's "link" lines give the network permanent properties, such as a latency between two
// peers. If the machines cannot simulate them, each peer does that itself. This file sends them, as
// Options.Links, to each peer once it has connected to the coordinator.

// applyLinks gives Options.Links to a peer that has attached.
func (c *Crew) applyLinks(ctx context.Context, name string) error {
	if c.opt.Links.Empty() {
		return nil
	}
	k := c.sendLinks(ctx, []string{name})[0]
	if k.err == nil && k.done.GetResultJson() == "" {
		return &record.Verdict{
			Summary: name + ` runs an older peerlab, which does not support "link"; rebuild its program with this version`,
			Kind:    notReady,
		}
	}
	return k.err
}

// NoteUnlinked warns of the sockets that Options.Links do not affect. Call it after the steps, because
// programs may open sockets at any time.
func (c *Crew) NoteUnlinked(ctx context.Context) {
	if c.opt.Links.Empty() || !c.opt.Program.Attaches() {
		return
	}
	ctx, stop := context.WithTimeout(ctx, 2*time.Second)
	defer stop()
	sent := c.sendLinks(ctx, c.Select(c.Names(), func(s record.PeerStatus) bool { return s.Up && !s.Frozen }))
	c.faults.mu.Lock()
	defer c.faults.mu.Unlock()
	c.faults.warnOfUnaffectedSockets(c, sent, "links")
}

// sendLinks sends Options.Links to peers, and waits for their answers.
func (c *Crew) sendLinks(ctx context.Context, names []string) (sent Commands) {
	text, _ := json.Marshal(c.opt.Links) // cannot fail
	for _, name := range names {
		sent = append(sent, c.send(ctx, name, &testcoordv1.Run{Links: string(text), Quiet: true}, true))
	}
	for _, k := range sent {
		<-k.ended
	}
	return sent
}
