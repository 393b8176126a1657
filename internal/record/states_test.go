package record

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"peerlab.example/peerlab/internal/lib/phrase"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

func TestDifferencesNameTheFields(t *testing.T) {
	t.Parallel()
	long := strings.Repeat(`"entry",`, 30)
	for _, c := range []struct{ from, to, want string }{
		{`1`, `2`, `1 → 2`},
		{`{"a":1,"b":2}`, `{"b":2,"a":1}`, ``},
		{`{"pred":"p3","succs":["p5","p6"]}`, `{"pred":"p3","succs":["p5"]}`, `succs ["p5","p6"] → ["p5"]`},
		{`{"a":{"b":1},"c":1}`, `{"a":{"b":null},"d":2}`, `a.b 1 → null; c 1 → (none); d (none) → 2`},
		{`[{"n":1},{"n":2}]`, `[{"n":1},{"n":3}]`, `[1].n 2 → 3`},
		{`[` + long + `"a"]`, `[` + long + `"b"]`, `…ntry","entry","a"] → …ntry","entry","b"]`},
		{`"# Server\r\nrole:slave\r\nhost: a:1\r\nn=1"`, `"# Server\r\nrole:master\r\nn = 1"`, `role "slave" → "master"; host "a:1" → (none)`},
		{`{"out":"STAT up 1\nn{a=\"b\"} 1"}`, `{"out":"STAT up 2\nn{a=\"b\"} 3"}`, `out.STAT up "1" → "2"; out.n{a="b"} "1" → "3"`},
		{`"slave\nx:1\nx:2"`, `"master\nx:1\nx:3"`, `line 1 "slave" → "master"; line 3 "x:2" → "x:3"`},
		{`"a\nb"`, `"loading"`, `"a\nb" → "loading"`},
		{`{"a":1}`, `{broken`, `{"a":1} → {broken`},
	} {
		if got := strings.Join(phrase.Each(Differences(c.from, c.to), Difference.String), "; "); got != c.want {
			t.Errorf("%s to %s: got %s, want %s", c.from, c.to, got, c.want)
		}
	}
}

// ring returns a run of a minute. Both peers have a clock, a counter and an index that goes round. p2 is killed at
// 10 s, and is back at 12 s. p1 loses a successor at 11.2 s.
func ring() *Run {
	const ms = time.Millisecond
	r := &Run{Peers: []string{"p1", "p2"}, Duration: time.Minute, Lives: []Life{
		{Peer: "p1", To: time.Minute}, {Peer: "p2", To: 10000 * ms, End: "kill"}, {Peer: "p2", From: 12000 * ms, To: time.Minute},
	}}
	for at := time.Duration(0); at <= time.Minute; at += 200 * ms {
		add := func(peer, succs string) {
			value := fmt.Sprintf(`{"clock":%d,"next":%d,"rounds":%d,"succs":%s}`, at/ms, at/(400*ms)%3, at/(2000*ms), succs)
			r.Readings = append(r.Readings, Reading{Subject: "ring state", Peer: peer, At: at, Value: value})
		}
		if at < 11200*ms {
			add("p1", `["p2","p1"]`)
		} else {
			add("p1", `["p1"]`)
		}
		if at == 10000*ms {
			r.Readings = append(r.Readings, Reading{Subject: "ring state", Peer: "p2", At: at, Lack: "it was killed"})
		} else if at < 10000*ms || at >= 12000*ms {
			add("p2", `["p1"]`)
		}
	}
	return r
}

func TestClocksAndCountersAreRestless(t *testing.T) {
	t.Parallel()
	if diff := cmp.Diff([]string{"clock", "next", "rounds"}, ring().States("ring state", time.Minute).Restless); diff != "" {
		t.Error(diff)
	}
	twice := &Run{Readings: []Reading{{Value: "0"}}}
	for i := range 10 {
		twice.Readings = append(twice.Readings, Reading{At: time.Minute + time.Duration(i)*time.Second, Value: fmt.Sprint(i + 1)})
	}
	twice.Readings[1].Unread = time.Minute
	if got := twice.States("", time.Hour).Restless; len(got) != 1 {
		t.Errorf("a clock that two rules read a minute apart: got %q, want one restless field", got)
	}
	busy := &Run{}
	for i := range 30 {
		value := fmt.Sprintf(`{"succ":"p%d"}`, i%3)
		busy.Readings = append(busy.Readings, Reading{Peer: "p1", At: time.Duration(i) * 1500 * time.Millisecond, Value: value})
	}
	if got := busy.States("", time.Minute).Restless; got != nil {
		t.Errorf("a pointer that follows many faults: got %q, want no restless field", got)
	}
}

func TestLastChangeIgnoresPollingAndGossip(t *testing.T) {
	t.Parallel()
	r := ring()
	add := func(at time.Duration, e *eventv1.Event) {
		e.Node = "p2"
		r.Events = append(r.Events, Event{At: at, Event: e})
	}
	add(5*time.Second, &eventv1.Event{What: &eventv1.Event_Custom{Custom: &eventv1.Custom{Kind: "adopted"}}})
	add(20*time.Second, &eventv1.Event{What: &eventv1.Event_Lost{Lost: &eventv1.Member{Peer: "p1"}}})
	add(30*time.Second, &eventv1.Event{What: &eventv1.Event_Command{Command: &eventv1.Command{Line: "ring state"}}})
	r.Readings = append(r.Readings, Reading{Subject: "metric keys", Peer: "p1", At: 40 * time.Second, Value: "1"})
	for _, c := range []struct {
		moment, want time.Duration
		members      bool
	}{
		{time.Minute, 11200 * time.Millisecond, false},
		{time.Minute, 20 * time.Second, true},
	} {
		if got := (Explanation{LastChange: r.LastChange(c.moment, c.members)}).Focus(); got != c.want {
			t.Errorf("%+v: got %s", c, got)
		}
	}
	r.Readings = nil
	if got := r.LastChange(time.Minute, false); *got.At != 5*time.Second {
		t.Errorf("without readings: got %s, want the event at 5s", got.At)
	}
}
