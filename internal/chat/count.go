package chat

import "peerlab.example/peerlab/app"

// counts has the numbers of messages to and from one member, by result.
type counts [5]int

const (
	sent = iota
	delivered
	received
	dropped
	queued
)

// metrics describes the elements of counts, in the same order.
var metrics = []app.Metric{
	{Name: "sent_total", Labels: []string{"to"}, Help: "messages queued for a member"},
	{Name: "delivered_total", Labels: []string{"to"}, Help: "messages that a member acknowledged"},
	{Name: "received_total", Labels: []string{"from"}, Help: "messages received from a member"},
	{Name: "dropped_total", Labels: []string{"to"}, Help: "messages that found a member's queue full, or were still queued when it left"},
	{Name: "queued", Labels: []string{"to"}, Help: "messages that a member has not acknowledged yet"},
}

// countsFor returns the counts for a member, and creates them if necessary. The caller holds the
// lock.
func (c *Chat) countsFor(m app.Member) *counts {
	if c.counts[m.Name] == nil {
		c.counts[m.Name] = &counts{}
	}
	return c.counts[m.Name]
}

// stats returns the counts by name. It is empty while the chat is not started.
func (c *Chat) stats() map[string]counts {
	c.mu.Lock()
	defer c.mu.Unlock()
	stats := map[string]counts{}
	if c.peer != nil {
		for name, n := range c.counts {
			stats[name] = *n
		}
	}
	return stats
}

// Metrics implements app.Meter.
func (*Chat) Metrics() []app.Metric { return metrics }

// Measure implements app.Meter. All counts begin at 0 after each start.
func (c *Chat) Measure() []app.Sample {
	var out []app.Sample
	for name, counts := range c.stats() {
		for i, n := range counts {
			out = append(out, app.Sample{Name: metrics[i].Name, Labels: []string{name}, Value: float64(n)})
		}
	}
	return out
}
