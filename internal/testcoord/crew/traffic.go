package crew

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/peer/agent"
	"peerlab.example/peerlab/internal/record"
)

// Meter returns what the machine of a peer has sent and received. The counts never decrease.
type Meter func(ctx context.Context, name string) (network.Traffic, error)

// reading is a result of a Meter.
type reading struct {
	network.Traffic
	err error
}

// resetTraffic makes the counts of an instance begin at 0. An error fails only the questions for them.
func (c *Crew) resetTraffic(ctx context.Context, i *instance) {
	if c.opt.Meter == nil {
		return
	}
	counts, err := c.opt.Meter(ctx, i.peer.Name)
	c.mu.Lock()
	defer c.mu.Unlock()
	i.atStart = reading{counts, err}
}

// readMeter answers agent.TrafficQuestion in place of a peer.
func (c *Crew) readMeter(ctx context.Context, i *instance) command.Outcome {
	c.mu.Lock()
	start := i.atStart
	c.mu.Unlock()
	now, err := c.opt.Meter(ctx, i.peer.Name)
	if err = cmp.Or(start.err, err); err != nil {
		return command.Outcome{Err: err}
	}
	text, err := json.Marshal(agent.Traffic{Traffic: network.Traffic{
		SentBytes: now.SentBytes - start.SentBytes, SentPackets: now.SentPackets - start.SentPackets,
		ReceivedBytes: now.ReceivedBytes - start.ReceivedBytes, ReceivedPackets: now.ReceivedPackets - start.ReceivedPackets,
	}})
	return command.Outcome{JSON: string(text), Err: err}
}

// checkTraffic tells what is missing from a peer's own answer to agent.TrafficQuestion. The caller holds
// the lock.
func (c *Crew) checkTraffic(k *call) {
	if k.done.GetUsage() {
		k.done.Error = "its peerlab is too old to count traffic; build it with this version"
	}
	var answer agent.Traffic
	_ = json.Unmarshal([]byte(k.done.GetResultJson()), &answer) // nothing if this fails
	p := k.peer
	for _, addr := range answer.Uncounted {
		if !slices.Contains(p.uncounted, addr) {
			p.uncounted = append(p.uncounted, addr)
			const text = "%s has its own socket at %s, which the metrics net_… miss; --runner netns counts it, too"
			c.warn(record.Incomplete.At([]string{p.Name}, text, p.Name, addr).About("traffic"))
		}
	}
}
