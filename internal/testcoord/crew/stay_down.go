package crew

import (
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/chaos"
	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/record"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

// A program that exits on its own can be restarted automatically, which is called a respawn. If it
// keeps exiting, the run normally fails. But a database is right to refuse data that a fault has
// corrupted. So such a peer does not fail the run: it stays down until a step restarts it, and
// checks treat it like a killed peer.

// staysDown is instance.endedBy for such a peer. The record shows that end as a crash.
const staysDown = "died"

// staysDownIfCorrupted is called when the process p has exited soon after a respawn. If corruption
// explains the exit, it lets the instance end without a failure, and returns true.
func (c *Crew) staysDownIfCorrupted(i *instance, p Process) bool {
	kind := c.crashKind(p)
	c.mu.Lock()
	defer c.mu.Unlock()
	if !i.peer.corrupted || slices.ContainsFunc(i.peer.faults, causesDiskErrors) {
		return false
	}
	i.expectEnd(staysDown)
	const text = "%s stays down from %s: its data is corrupted, and it keeps exiting (%s)"
	c.warn(record.Tolerated.At([]string{i.Peer}, text, i.Peer, record.Seconds(c.Now()), kind).About(string(kind)))
	return true
}

// causesDiskErrors reports whether a fault makes writes or syncs fail. While such a fault is
// active, it may be the reason for the exits, so the respawns go on.
func causesDiskErrors(f *eventv1.Fault) bool {
	words := strings.Fields(f.GetRule()) // such as "disk alice slow 1s"
	return f.GetKind() == event.Disk && words[2] != string(chaos.Slow)
}

// downAndCorrupted reports whether a peer is down, and has damaged data.
func (c *Crew) downAndCorrupted(name string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.peers[name].corrupted && c.peers[name].Status.Gone
}
