package crew

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/record"
)

// Resetter resets one of the connections of a peer's machine that the rule selects. It returns the
// peer at the other end, or "" if there is no such connection.
type Resetter func(ctx context.Context, name string, r network.Fault, key uint64) (other string, err error)

// ResetConnection resets one of the TCP connections that a rule selects, and returns the names of
// its two ends, or nil if there is no such connection. key seeds the random choice among several.
func (c *Crew) ResetConnection(ctx context.Context, r network.Fault, key uint64) (ends []string, err error) {
	// If the runner cannot reset connections, each peer is asked to reset one of its own.
	reset, ownFaults := c.opt.Reset, c.opt.Reset == nil
	if ownFaults {
		reset = c.askToReset
	}
	names := c.Select(c.Names(), func(s record.PeerStatus) bool { return s.Up && (!s.Frozen || !ownFaults) })
	names = slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !r.HasSide(name) })
	// Try the peers in a random order that depends only on key and on their names.
	lots := map[string]uint64{}
	for _, name := range names {
		lots[name] = network.KeyedRandom(key, name)
	}
	slices.SortFunc(names, func(a, b string) int { return cmp.Compare(lots[a], lots[b]) })
	for _, name := range names {
		other, err := reset(ctx, name, r, key)
		switch {
		case err != nil:
			return nil, fmt.Errorf("%s: %w", name, err)
		case other == "":
			continue
		case !ownFaults: // otherwise, the peer has logged it
			c.noteReset(name, other)
		}
		return []string{min(name, other), max(name, other)}, nil
	}
	return nil, nil
}

// askToReset is the Resetter for peers that simulate faults themselves: it sends the peer a "fault"
// command. That command fails if it finds no connection, or if another fault takes the peer down.
// Both cases return "" without an error.
func (c *Crew) askToReset(ctx context.Context, name string, r network.Fault, _ uint64) (other string, err error) {
	ctx, cancel := context.WithTimeout(ctx, c.opt.StepTimeout)
	defer cancel()
	done, _ := c.Ask(ctx, name, "fault "+r.String())
	if done.GetUsage() {
		return "", errOlderPeer
	}
	var result struct{ Peer string }
	_ = json.Unmarshal([]byte(done.GetResultJson()), &result) // nothing if it has failed
	return result.Peer, nil
}

// noteReset records a reset at both ends, as a fault without a length.
func (c *Crew) noteReset(a, b string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, active := range []bool{true, false} { // the times at both ends overlap, so they are one episode
		for _, name := range []string{a, b} {
			if p := c.peers[name]; p != nil && p.instance != nil && !c.closed { // the bootstrap service is no peer
				c.addFault(p.instance, event.ResetFault(a, b, active))
			}
		}
	}
}

// CheckFault returns an error if the peers simulate faults themselves, and one of them runs an
// older peerlab that does not know this kind of fault.
func (c *Crew) CheckFault(ctx context.Context, kind network.FaultKind) error {
	if c.opt.Faults != nil || c.opt.Reset != nil { // the runner injects them, or all peers are this build
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, c.opt.StepTimeout)
	defer cancel()
	return Each(c.Select(c.Names(), func(s record.PeerStatus) bool { return s.Up && !s.Frozen }), func(name string) error {
		if done, _ := c.Ask(ctx, name, "help fault "+string(kind)); done.GetError() != "" && ctx.Err() == nil {
			return fmt.Errorf("%s: %w", name, errOlderPeer)
		}
		return nil
	})
}

var errOlderPeer = errors.New("the peer runs an older peerlab, which does not support this fault; upgrade it")
