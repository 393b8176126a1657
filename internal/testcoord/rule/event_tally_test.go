package rule

import (
	"fmt"
	"math"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/expect"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

// checkLog lets two peers agree on n entries of a log, and evaluates the rule after each entry.
func checkLog(tb testing.TB, n int) {
	tb.Helper()
	put := expect.Event{Kind: "put", CustomKind: true, Count: expect.Count{Op: ">=", N: 1}}
	probe := expect.Probe{Basis: expect.Log, Per: "i", Fields: []string{"v"}, Event: put}
	t := newTally(&Rule{Bounds: Bounds{Agree: true, Most: math.MaxInt}, Peers: []string{"a", "b"}, Probes: Probes{"a": probe, "b": probe}})
	events := map[string][]record.Event{}
	for i := range n {
		for _, peer := range t.Peers {
			e := &eventv1.Custom{Kind: "put", Fields: map[string]string{"i": fmt.Sprint(i), "v": "x"}}
			events[peer] = append(events[peer], record.Event{Event: &eventv1.Event{Node: peer, What: &eventv1.Event_Custom{Custom: e}}})
			t.addEvents(peer, events[peer])
		}
		if why := t.whyUnmet(time.Hour); why != "" || t.violations() != nil {
			tb.Fatalf("entry %d: got %q and the breaches %v, want none", i, why, t.violations())
		}
	}
}

// TestTallyIsLinear counts allocations, which each look at a group causes.
func TestTallyIsLinear(t *testing.T) { //nolint:paralleltest // other tests would allocate, too
	cost := func(n int) float64 { return testing.AllocsPerRun(1, func() { checkLog(t, n) }) }
	if small, large := cost(200), cost(2000); large > 12*small {
		t.Errorf("ten times the events take %.0f allocations instead of %.0f", large, small)
	}
}
