package record

import (
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/lib/phrase"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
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
		got := phrase.Each(run.Until(end).Episodes(), func(e Episode) string {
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

func TestFaultsBefore(t *testing.T) {
	t.Parallel()
	const s = time.Second
	run := &Run{Peers: []string{"alice", "bob", "carol"}, Lives: []Life{
		{Peer: "alice", To: 7 * s, End: "quit"}, {Peer: "bob", To: 40 * s, State: Up}, {Peer: "carol", To: 3 * s, End: "kill"},
	}}
	log := func(at time.Duration, rule string, active bool, peers ...string) {
		for _, peer := range peers {
			f := &eventv1.Event_Fault{Fault: &eventv1.Fault{Rule: rule, Active: active}}
			run.Events = append(run.Events, Event{At: at, Event: &eventv1.Event{Node: peer, What: f}})
		}
	}
	log(1*s, "latency 1s for 9s as lab1", true, run.Peers...)
	log(2*s, "loss 10%", true, "bob")
	log(4*s, "latency 1s for 9s as lab1", false, "alice", "bob")
	log(5*s, "duplicate 1%", true, "alice", "bob")
	for i := range time.Duration(6) {
		log(10*s+2*i*s, "freeze bob", true, "bob")
		log(11*s+2*i*s, "freeze bob", false, "bob")
	}
	for moment, want := range map[time.Duration]struct{ Lines, Rules []string }{
		0: {},
		2 * s: {
			[]string{"latency 1s, since 1.000 s", "loss 10% at bob, since 2.000 s"},
			[]string{"latency 1s for 9s as lab1", "loss 10%"},
		},
		8 * s: {[]string{
			"latency 1s, from 1.000 s to 4.000 s", "loss 10% at bob, since 2.000 s", "kill carol, since 3.000 s",
			"duplicate 1%, since 5.000 s",
		}, []string{"duplicate 1%", "loss 10%"}},
	} {
		got := run.FaultsBefore(moment)
		if d := cmp.Diff(want.Lines, got.Lines()) + cmp.Diff(want.Rules, got.Rules()); d != "" {
			t.Errorf("before %s: %s", moment, d)
		}
	}
	want := []string{"2 earlier faults, and then:", "loss 10% at bob, since 2.000 s"}
	if got := run.FaultsBefore(30 * s).Lines(); len(got) != 9 || !cmp.Equal(got[:2], want) {
		t.Errorf("of too many faults, got %q; want 9 lines that begin with %q", got, want)
	}
}

func TestSidesOfAnEpisodeHaveNoRanges(t *testing.T) {
	t.Parallel()
	run := &Run{Peers: []string{"p1", "p2", "p3"}}
	if err := json.Unmarshal([]byte(`[{"node":"p1","fault":{"rule":"partition p[1..2] | *","active":true}}]`), &run.Events); err != nil {
		t.Fatal(err)
	}
	if d := cmp.Diff([][]string{{"p1", "p2"}, {"*"}}, run.Until(time.Second).Episodes()[0].Sides); d != "" {
		t.Error(d)
	}
}

func TestStopIsShownFromItsSignal(t *testing.T) {
	t.Parallel()
	const s = time.Second
	run := &Run{Peers: []string{"w"}, Lives: []Life{
		{Peer: "w", Stopping: s, To: 4 * s, End: "stop"}, {Peer: "w", From: 4 * s, Ready: 5 * s, State: Up},
	}}
	for moment, want := range map[time.Duration][]string{
		s / 2: nil, 2 * s: {"stop w, since 1.000 s"}, 6 * s: {"stop w, from 1.000 s to 5.000 s"},
	} {
		if d := cmp.Diff(want, run.FaultsBefore(moment).Lines()); d != "" {
			t.Errorf("before %s: %s", moment, d)
		}
	}
	if got := run.Until(6 * s).Episodes()[0].From; got != 4*s {
		t.Errorf("for checks, the peer is down from %s, want its exit", got)
	}
}
