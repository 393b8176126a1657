package program

import (
	"context"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"

	"peerlab.example/peerlab/internal/network"
)

// withoutDelays is a network that cannot delay.
type withoutDelays struct{ rules []network.Fault }

func (n *withoutDelays) Set(_ context.Context, rules []network.Fault) error {
	if slices.ContainsFunc(rules, func(r network.Fault) bool { return r.Kind == network.Latency }) {
		return errors.New("no netem")
	}
	n.rules = rules
	return nil
}

func TestEchoKeepsLinesWhole(t *testing.T) {
	t.Parallel()
	var out strings.Builder
	p := New(&Spec{Kind: Node}, &Run{Peers: []string{"n0", "n1"}, Echo: &out}).(*nodeProgram)
	defer p.Close()
	n0, n1 := p.echo("n0"), p.echo("n1")
	for _, piece := range []string{"caf\xc3", "\xa9\r\nno ", "end"} {
		_, _ = io.WriteString(n0, piece)
		_, _ = io.WriteString(n1, piece)
	}
	n0.Flush()
	n0.Flush()
	if got, want := out.String(), "n0 | café\nn1 | café\nn0 | no end\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestFaultsReachSocketsOfNodes(t *testing.T) {
	t.Parallel()
	p := New(&Spec{Kind: Node}, &Run{Peers: []string{"n0", "n1"}})
	defer p.Close()
	machines := &withoutDelays{}
	faults := p.Faults(machines)
	rules := []network.Fault{{Kind: network.Partition}, {Kind: network.Loss, Percent: 1}, {Kind: network.Latency, Delay: 1}}
	for _, tt := range []struct{ set, want int }{{2, 2}, {3, 1}, {0, 0}} {
		if err := faults.Set(t.Context(), rules[:tt.set]); err != nil || len(machines.rules) != tt.want {
			t.Errorf("of %d rules, the machines got %v (error %v), want %d", tt.set, machines.rules, err, tt.want)
		}
	}
}
