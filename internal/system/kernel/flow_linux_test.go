package kernel

import (
	"testing"
	"time"
)

func TestSeveralFaultsCombine(t *testing.T) {
	t.Parallel()
	rules := parse(t, "latency 1s", "loss 50% on packets", "loss 50% on packets,rpc", "latency 2s±1s on rpc",
		"partition on streams", "duplicate 25%")
	second := netemDelay{latency: time.Second}
	for l, want := range [numTrafficKinds]flow{
		packets:    {netemDelay: second, duplicate: 0.25, loss: 0.75},
		broadcasts: {netemDelay: second, duplicate: 0.25, loss: 0.75},
		streams:    {netemDelay: second, duplicate: 0.25, loss: 1},
		rpc:        {netemDelay: netemDelay{3 * time.Second, time.Second}, duplicate: 0.25, loss: 0.5},
		others:     {netemDelay: second, duplicate: 0.25},
	} {
		if got := flowOf(rules, trafficKind(l)); got != want {
			t.Errorf("lane %d: got %+v, want %+v", l, got, want)
		}
	}
}

func TestShareThatSkipsADelay(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		rules   []string
		latency time.Duration
		skip    float64
	}{
		{[]string{"latency 1s 25%"}, time.Second, 0.75},
		{[]string{"latency 1s 25%", "latency 1s"}, 2 * time.Second, 0},
		{[]string{"latency 1s", "latency 1s 25%"}, 2 * time.Second, 0},
		{[]string{"reorder 25%"}, heldBack, 0.75},
		{[]string{"reorder 25%", "latency 1s"}, time.Second, 0.25},
	} {
		f := flowOf(parse(t, tt.rules...), packets)
		if d, skip := f.delayed(); d.latency != tt.latency || skip != tt.skip {
			t.Errorf("%q: got a delay of %s that %g skip, want %s and %g", tt.rules, d.latency, skip, tt.latency, tt.skip)
		}
	}
}
