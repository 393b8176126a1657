package netns

import (
	"context"
	_ "embed"
	"errors"
	"io/fs"
	"strings"
	"text/template"
	"time"

	"peerlab.example/peerlab/internal/network/nat"
)

// ruleset is the template of the nftables rules with which a peer's router does NAT.
//
//go:embed ruleset.nft
var ruleset string

// loadRules replaces the rules of a peer's router in one transaction. moves is how often the router
// has changed its public address, and so selects the address that it has afterwards.
func (l *Namespaces) loadRules(ctx context.Context, p *peer, moves int) error {
	t, err := template.New("ruleset").Option("missingkey=error").Parse(ruleset)
	if err != nil {
		return err
	}
	r, own := p.router, p.addr()
	var rules strings.Builder
	// Each reset uses a new conntrack zone, so that the router no longer finds its old mappings.
	err = t.Execute(&rules, map[string]any{
		"Open": r.Kind == nat.Open, "Strict": r.Kind == nat.Strict, "Idle": int(r.Idle.Seconds()),
		"Hub": l.HubAddr(), "Own": own, "Public": nat.PublicAddr(own, moves),
		"FirstPublic": nat.PublicAddr(own, 0), "PublicMask": publicMask,
		"Zone": r.resets % (1 << 16), "Moving": moves != r.moves,
	})
	if err != nil {
		return err
	}
	return nftables(ctx, l.routerNamespace(p), rules.String())
}

// configureRouter makes a namespace forward packets, and sets the lifetime of its mappings. The
// settings of conntrack exist only after rules have loaded its module.
func configureRouter(ns string, idle time.Duration) error {
	const conntrack = "netfilter/nf_conntrack_"
	settings := map[string]int{
		"ipv4/conf/lan/forwarding":   1,
		"ipv4/conf/wan/forwarding":   1,
		conntrack + "tcp_loose":      0, // only a SYN makes a mapping
		conntrack + "tcp_be_liberal": 1, // late segments are valid
	}
	for _, timeout := range []string{
		"udp_timeout", "udp_timeout_stream",
		"tcp_timeout_syn_sent", "tcp_timeout_syn_recv", "tcp_timeout_established", "tcp_timeout_unacknowledged",
		"tcp_timeout_max_retrans", "tcp_timeout_fin_wait", "tcp_timeout_close_wait", "tcp_timeout_last_ack",
		"tcp_timeout_time_wait", "tcp_timeout_close",
	} {
		settings[conntrack+timeout] = int(idle.Seconds())
	}
	if err := sysctl(ns, settings); err != nil {
		return err
	}
	// Late resets are valid, too. Linux has this setting since 5.14.
	if err := sysctl(ns, map[string]int{conntrack + "tcp_ignore_invalid_rst": 1}); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}
