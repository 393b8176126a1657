package record

import (
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/event"
)

// TestEpisodes checks events with fields, and those that older versions have saved with only a text.
func TestEpisodes(t *testing.T) {
	t.Parallel()
	const s = time.Second
	run := &Run{Peers: []string{"alice", "bob"}, Lives: []Life{
		{Peer: "alice", To: 3 * s, End: "kill"}, {Peer: "bob", To: 3 * s, End: "died"},
		{Peer: "alice", From: 4 * s, Ready: 6 * s, To: 20 * s, State: Up},
	}}
	if err := json.Unmarshal([]byte(`[
		{"atNs":1000000000,"node":"alice","fault":{"rule":"loss 10% for 8s as lab1","active":true}},
		{"atNs":2000000000,"node":"bob","fault":{"rule":"loss 10% for 7s as lab1","active":true}},
		{"atNs":6000000000,"life":1,"node":"alice","fault":{"rule":"loss 10% for 3s as lab1","active":true}},
		{"atNs":9000000000,"life":1,"node":"alice","fault":{"rule":"loss 10% for 3s as lab1"}},
		{"atNs":10000000000,"life":1,"node":"alice","fault":{"rule":"freeze alice","active":true}},
		{"atNs":11000000000,"life":1,"node":"alice","fault":{"rule":"loss 10%","active":true}}
	]`), &run.Events); err != nil {
		t.Fatal(err)
	}
	check := func(end time.Duration, want ...string) {
		t.Helper()
		got := command.Each(run.Until(end).Episodes(), func(e Episode) string {
			return fmt.Sprintf("%s: %s %s-%s %t %g", e.Kind, e.Text, e.From, e.To, e.Over, e.Network.Percent)
		})
		if d := cmp.Diff(want, got); d != "" {
			t.Errorf("until %s: %s", end, d)
		}
	}
	for range 2 {
		check(5*s, "loss: loss 10% 1s-3s true 10", "kill: kill alice 3s-5s false 0", "death: death of bob 3s-5s false 0")
		check(20*s, "loss: loss 10% 1s-9s true 10", "kill: kill alice 3s-6s true 0", "death: death of bob 3s-20s false 0",
			"freeze: freeze alice 10s-20s false 0", "loss: loss 10% 11s-20s false 10")
		for _, e := range run.Events {
			f, full := e.GetFault(), event.CompleteFault(e.GetFault())
			f.Kind, f.Sides, f.Network = full.GetKind(), full.GetSides(), full.GetNetwork()
		}
	}
}
