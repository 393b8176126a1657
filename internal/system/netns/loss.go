package netns

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/network/nat"
	"peerlab.example/peerlab/internal/system/netns/flow"
)

// splitLosses divides rules into those for tc and those for nftables. Only a kernel without netem
// needs nftables, and only for loss.
func (l *Namespaces) splitLosses(ctx context.Context, rules []network.Rule) (queued, losses []network.Rule, err error) {
	if l.netem == nil && slices.ContainsFunc(rules, func(r network.Rule) bool { return r.Kind == network.Loss }) {
		has := batch(ctx, "tc", l.hub, []string{"qdisc add dev lo root netem", "qdisc delete dev lo root"}) == nil
		if ctx.Err() != nil {
			return nil, nil, context.Cause(ctx)
		}
		l.netem = &has
	}
	for _, r := range rules {
		if r.Kind == network.Loss && !*l.netem {
			losses = append(losses, r)
		} else {
			queued = append(queued, r)
		}
	}
	return queued, losses, nil
}

// lossMatches is like matches, for nftables.
var lossMatches = [][]string{
	flow.Packets:    {"ip protocol udp"},
	flow.Streams:    {fmt.Sprint("tcp dport ", GossipPort), fmt.Sprint("tcp sport ", GossipPort)},
	flow.RPC:        {"ip protocol tcp"},
	flow.Everything: {""},
}

// lossTable replaces the lab's table in one transaction. Its priority puts it before the kernel
// joins fragments, so that each fragment can be lost.
const lossTable = `add table ip peerlab
delete table ip peerlab
table ip peerlab {
	chain loss {
		type filter hook prerouting priority -450
%s	}
}
`

// setLosses makes a peer, or its router, drop a share of the packets that it receives. So senders
// notice nothing, and broadcasts are lost, too.
func (l *Namespaces) setLosses(ctx context.Context, p *peer, losses []network.Rule) error {
	const million = 1_000_000
	var want strings.Builder
	for _, other := range l.order {
		sender := fmt.Sprint("ip saddr ", addr(other.index))
		if other.router != nil {
			sender = fmt.Sprintf("ip saddr & %s == %s", publicMask, nat.PublicAddr(addr(other.index), 0))
		}
		for _, s := range shapesOf(other, flow.Between(losses, other.name, p.name)) {
			for _, match := range lossMatches[s.lane] {
				packet := sender + " " + match
				// The number counts from 1, because nft refuses a bound outside its range.
				if share := int(s.Loss * million); share > 0 {
					fmt.Fprintf(&want, "%s numgen random mod %d offset 1 <= %d drop\n", packet, million, share)
				}
				fmt.Fprintln(&want, packet, "accept") // later lanes do not apply
			}
		}
	}
	if want.String() == p.lost {
		return nil
	}
	ns, _ := l.edge(p)
	if err := nftables(ctx, ns, fmt.Sprintf(lossTable, &want)); err != nil {
		if !errors.Is(err, exec.ErrNotFound) {
			p.lost = "unknown" // the next call tries again
		}
		return fmt.Errorf("this kernel lacks the module sch_netem, so loss needs nftables: %w", err)
	}
	p.lost = want.String()
	return nil
}
