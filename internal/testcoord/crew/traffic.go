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

// This file counts the network traffic of peers. A Meter counts for a whole machine, which outlives
// the peer's processes. So the code takes a reading at each start, and subtracts it later. A "life"
// is the time from a start of a peer to its end.

// Meter returns what the machine of a peer has sent and received. The counts never decrease.
type Meter func(ctx context.Context, name string) (network.Traffic, error)

// trafficReading is a result of a Meter.
type trafficReading struct {
	network.Traffic
	err error
}

// plus returns r + (to - from).
func (r trafficReading) plus(from, to trafficReading) trafficReading {
	r.SentBytes += to.SentBytes - from.SentBytes
	r.SentPackets += to.SentPackets - from.SentPackets
	r.ReceivedBytes += to.ReceivedBytes - from.ReceivedBytes
	r.ReceivedPackets += to.ReceivedPackets - from.ReceivedPackets
	r.err = cmp.Or(r.err, from.err, to.err)
	return r
}

// trafficTotals add up the traffic of a peer's lives, without what its machine counts between them.
type trafficTotals struct {
	mu      ChanMutex       // also held while the Meter is read, so that the sum never falls
	ended   trafficReading  // guarded by mu; the sum of the lives that are over
	atStart *trafficReading // guarded by mu; nil between lives
}

func (c *Crew) meter(ctx context.Context, p *peer) trafficReading {
	counts, err := c.opt.Meter(ctx, p.Name)
	return trafficReading{counts, err}
}

// resetTraffic takes the reading from which the counts of a starting process begin. If that fails,
// the start goes on, and only later queries of the counts return the error.
func (c *Crew) resetTraffic(ctx context.Context, i *instance) {
	if c.opt.Meter == nil {
		return
	}
	t := &i.peer.totals
	t.mu.Lock()
	defer t.mu.Unlock()
	now := c.meter(ctx, i.peer)
	t.atStart = cmp.Or(t.atStart, &now) // an automatic restart after a crash continues the life
	c.mu.Lock()
	defer c.mu.Unlock()
	i.trafficAtStart = now
}

// endTraffic adds the traffic of a life to the totals, once its process has ended.
func (c *Crew) endTraffic(p *peer) {
	t := &p.totals
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.atStart != nil {
		t.ended, t.atStart = t.ended.plus(*t.atStart, c.meter(context.Background(), p)), nil
	}
}

// TotalTraffic returns what a peer has sent and received in all its lives. It needs Options.Meter.
func (c *Crew) TotalTraffic(ctx context.Context, name string) (network.Traffic, error) {
	p := c.peer(name)
	p.totals.mu.Lock()
	defer p.totals.mu.Unlock()
	sum := p.totals.ended
	if start := p.totals.atStart; start != nil {
		sum = sum.plus(*start, c.meter(ctx, p))
	}
	return sum.Traffic, sum.err
}

// readMeter answers agent.TrafficQuestion in place of a peer.
func (c *Crew) readMeter(ctx context.Context, i *instance) command.Outcome {
	c.mu.Lock()
	start := i.trafficAtStart
	c.mu.Unlock()
	got := trafficReading{}.plus(start, c.meter(ctx, i.peer))
	if got.err != nil {
		return command.Outcome{Err: got.err}
	}
	text, err := json.Marshal(agent.Traffic{Traffic: got.Traffic})
	return command.Outcome{JSON: string(text), Err: err}
}

// checkTraffic inspects the answer of a peer that counts its own traffic. It warns once about each
// socket that the peer could not count. The caller holds Crew.mu.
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
			const text = "%s opened its own socket at %s, which the net_… metrics do not count; use --runner netns to include it"
			c.warn(record.Incomplete.At([]string{p.Name}, text, p.Name, addr).About("traffic"))
		}
	}
}
