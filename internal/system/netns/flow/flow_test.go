package flow

import (
	"testing"
	"time"

	"peerlab.example/peerlab/internal/network"
)

func TestLatencyForAShare(t *testing.T) {
	t.Parallel()
	some := network.Rule{Kind: network.Latency, Delay: time.Second, Percent: 25}
	all := network.Rule{Kind: network.Latency, Delay: time.Second}
	if delay, skip := Between([]network.Rule{some}, "a", "b")[Packets].Delay(); delay != time.Second || skip != 0.75 {
		t.Errorf("got a delay of %s that %g skip, want 1s and 0.75", delay, skip)
	}
	for _, rules := range [][]network.Rule{{some, all}, {all, some}} {
		if _, skip := Between(rules, "a", "b")[Packets].Delay(); skip != 0 {
			t.Errorf("%v: %g of the packets skip a latency that is for all", rules, skip)
		}
	}
}
