package maelstrom

import (
	"testing"
	"time"
)

func TestSetSeedForgetsTheFirstSeed(t *testing.T) {
	t.Parallel()
	latency := func(first, second uint64) time.Duration {
		w := New(Config{Seed: first})
		defer w.Close()
		w.SetLatency(time.Second, "uniform")
		w.SetSeed(second)
		return w.latency()
	}
	if a, b, other := latency(1, 3), latency(2, 3), latency(1, 4); a != b || a == other {
		t.Errorf("got the latencies %s and %s with one seed, and %s with another", a, b, other)
	}
}
