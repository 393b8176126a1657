package netns

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"

	"github.com/rs/zerolog"

	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/system/netns/flow"
)

// SetLinks gives the peers their links. Call it once, after Start and before Set.
func (l *Namespaces) SetLinks(ctx context.Context, links network.Links) error {
	l.mu.Lock()
	l.links = links
	l.mu.Unlock()
	return l.Set(ctx, nil)
}

// Set replaces all rules. As on a real network, connections stay open, and TCP sends lost packets
// again. Rules never affect the traffic of the coordinator. Several rules for a link combine as in
// package network, except for jitter: the kernel varies the delay once, by up to the sum of the
// jitters. Set ignores Rule.For. After an error, some of the old rules may still be active.
//
// Packets that wait in a changed queue of the kernel are lost.
func (l *Namespaces) Set(ctx context.Context, rules []network.Rule) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closed || l.hub == "" {
		return fmt.Errorf("the lab is not running: %w", net.ErrClosed)
	}
	rules, losses, err := l.splitLosses(ctx, rules)
	if err != nil {
		return err
	}
	for _, p := range l.order {
		if err := l.setLosses(ctx, p, losses); err != nil {
			return err
		}
		sent, received := l.shapes(p, rules)
		if err := checkDuplicates(received); err != nil {
			return fmt.Errorf("packets to %s: %w", p.name, err)
		}
		ns, dev := l.edge(p)
		for _, q := range []struct {
			ns, dev, end string
			was          *[]shape
			want         []shape
		}{
			{ns, dev, "dst", &p.sent, sent},
			{l.hub, p.port(), "src", &p.received, received},
		} {
			if slices.Equal(*q.was, q.want) {
				continue
			}
			*q.was = []shape{{peer: -1}} // if batch fails, the next call tries again
			if err := batch(ctx, "tc", q.ns, l.queues(q.dev, q.end, q.want)); err != nil {
				return fmt.Errorf("queues of %s: %w; the kernel needs the modules sch_htb, cls_u32 and, to delay, duplicate or reorder, sch_netem", p.name, err)
			}
			*q.was = q.want
		}
	}
	return nil
}

// Lacks says why this machine cannot make some faults. A field is nil if it can.
type Lacks struct {
	Loss  error
	Delay error // latency, duplicates and reordering
}

// Probe tries faults in a small lab. It reports nothing if this machine cannot run a lab at all,
// because Start reports that.
func Probe(ctx context.Context) (lacks Lacks) {
	l, err := New([]string{"alice"}, zerolog.Nop())
	if err != nil || l.Start(ctx) != nil {
		return lacks
	}
	defer func() { _ = l.Close() }() // the next Sweep removes what is left
	lacks.Loss = l.Set(ctx, []network.Rule{{Kind: network.Loss, Percent: 1}})
	if l.netem != nil && !*l.netem {
		lacks.Delay = errors.New("this kernel lacks the module sch_netem, which delays, duplicates and reorders packets")
	}
	return lacks
}

// checkDuplicates returns an error if the rules give a peer different percentages of duplicates
// from different senders.
func checkDuplicates(received []shape) error {
	share := 0.0
	for _, s := range received {
		if share > 0 && s.Duplicate > 0 && s.Duplicate != share {
			return fmt.Errorf("the kernel can duplicate one share of them, not %.3g%% from some peers and %.3g%% from others", 100*share, 100*s.Duplicate)
		}
		share = max(share, s.Duplicate)
	}
	return nil
}

// shapes returns the effects of the active faults on a peer's link: sent has all effects except
// duplication, and received has only duplication. The kernel duplicates packets at the receiver's
// port on the bridge, because since Linux 6.16, only one netem queue of a link may duplicate.
//
// A broadcast has no single receiver until the bridge has copied it, so received also has its faults.
func (l *Namespaces) shapes(p *peer, rules []network.Rule) (sent, received []shape) {
	var toMany []shape
	for _, other := range l.order {
		to, from := flow.Between(rules, p.name, other.name), flow.Between(rules, other.name, p.name)
		if from[flow.Packets] != (flow.Flow{}) {
			toMany = append(toMany, shape{other.index, flow.Broadcasts, from[flow.Packets]})
		}
		for i := range to {
			to[i].Duplicate, from[i] = 0, flow.Flow{Duplicate: from[i].Duplicate}
		}
		sent = append(sent, shapesOf(other, to)...)
		received = append(received, shapesOf(other, from)...)
	}
	if slices.ContainsFunc(received, func(s shape) bool { return s.Duplicate > 0 }) {
		for i, s := range toMany { // a netem queue that duplicates allows no other one on its link
			toMany[i].Flow = flow.Flow{Drop: s.Drop, Duplicate: s.Duplicate}
		}
	}
	return sent, append(toMany, received...)
}

// shapesOf returns the shapes of a link: one for all packets if possible, and none without faults.
func shapesOf(other *peer, link flow.Link) (all []shape) {
	for lane, f := range link.Lanes() {
		all = append(all, shape{other.index, lane, f})
	}
	return all
}
