package record

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

// explained returns the lines for a rule about a subject that never came true.
func explained(r *Run, subject string, peers ...string) []string {
	e := Explanation{Moment: r.Duration, Evidence: &Evidence{Subject: subject, Peers: peers}}
	timeline := r.Timeline(e)
	e.Timeline, e.States, e.LastChange = timeline.Lines(), timeline.States, r.LastChange(e.Moment, false)
	return e.Lines()
}

func TestTimelineShowsWhichFieldChangedAfterWhichFault(t *testing.T) {
	t.Parallel()
	want := []string{
		`note    not shown: frequent changes to clock, next, rounds`,
		`fault   10.000 s  kill p2, until 12.000 s`,
		`change  11.200 s  p1  succs ["p2","p1"] → ["p1"]`,
		`last    change at 11.200 s: p1 changed its answer to ring state`,
		`state   p1  {"clock":60000,"next":0,"rounds":30,"succs":["p1"]}`,
		`state   p2  {"clock":60000,"next":0,"rounds":30,"succs":["p1"]}`,
	}
	if diff := cmp.Diff(want, explained(ring(), "ring state")); diff != "" {
		t.Error(diff)
	}
}

func TestTimelineOfACounterShowsItsLastSteps(t *testing.T) {
	t.Parallel()
	r := &Run{Peers: []string{"a"}, Duration: 10 * time.Second}
	for i := range 11 {
		r.Readings = append(r.Readings, Reading{Subject: "metric n", Peer: "a", At: time.Duration(i) * time.Second, Value: fmt.Sprint(i)})
	}
	want := []string{
		`note    not shown: 4 earlier changes`,
		`change   5.000 s  a  4 → 5`,
		`change   6.000 s  a  5 → 6`,
		`change   7.000 s  a  6 → 7`,
		`change   8.000 s  a  7 → 8`,
		`change   9.000 s  a  8 → 9`,
		`change  10.000 s  a  9 → 10`,
		`state   a  10`,
	}
	if diff := cmp.Diff(want, explained(r, "metric n")); diff != "" {
		t.Error(diff)
	}
}

func TestTimelineSaysWhatItCuts(t *testing.T) {
	t.Parallel()
	r := &Run{Duration: time.Minute}
	for i := range 30 {
		peer := fmt.Sprint("p", i)
		r.Peers = append(r.Peers, peer)
		for n := range 4 {
			value := fmt.Sprintf("%q", fmt.Sprintf(`{"a": %d, "b": %q}`, n, strings.Repeat("x", 1000))) // a server's output
			r.Readings = append(r.Readings, Reading{Subject: "get", Peer: peer, At: time.Duration(n) * time.Second, Value: value})
		}
	}
	r.Readings = append(r.Readings, Reading{Subject: "get", Peer: "p1", At: time.Minute, Lack: "disk full"})
	lines := explained(r, "get", "p29")
	text := strings.Join(lines, "\n")
	for _, want := range []string{
		"not shown: 15 earlier changes; 20 more peers", "p29  a 2 → 3", `state   p29  {"a":3,"b":"xx`, "x… (714 more characters)",
		"change  60.000 s  p1   no answer: disk full", "… and 20 more peers",
	} {
		if !strings.Contains(text, want) || len(lines) > 35 {
			t.Errorf("want %q in at most 35 lines:\n%s", want, text)
		}
	}
}

func TestPollingTakesOneLine(t *testing.T) {
	t.Parallel()
	command := func(at time.Duration, peer, err string) Event {
		c := &eventv1.Command{Line: "get", Error: err}
		return Event{At: at * time.Second, Event: &eventv1.Event{Node: peer, What: &eventv1.Event_Command{Command: c}}}
	}
	var got []string
	for _, e := range FoldPolling([]Event{
		command(1, "a", "no key"), command(1, "b", ""), command(2, "a", "no key"), command(3, "a", "no key"), command(4, "a", ""),
	}) {
		got = append(got, e.GetNode()+e.Repeats())
	}
	if diff := cmp.Diff([]string{"a (3 times until 3.000 s)", "b", "a"}, got); diff != "" {
		t.Error(diff)
	}
}

func TestTimelineUnderManyFaults(t *testing.T) {
	t.Parallel()
	r := &Run{Peers: []string{"a", "b"}, Duration: time.Minute}
	for i := range 30 {
		from := time.Duration(i) * 2 * time.Second
		for _, peer := range r.Peers {
			r.Lives = append(r.Lives, Life{Peer: peer, From: from, To: from + time.Second, End: "kill"})
		}
		r.Readings = append(r.Readings,
			Reading{Subject: "get", Peer: "a", At: from + time.Millisecond, Value: fmt.Sprint(i)},
			Reading{Subject: "get", Peer: "a", At: from + time.Second, Lack: "it was killed"})
	}
	lines := explained(r, "get")
	want := []string{
		"note    not shown: 20 earlier faults; 20 earlier changes",
		"fault   41.000 s  kill a,b, until 42.000 s",
		"change  42.001 s  a  now answers 21",
	}
	if diff := cmp.Diff(want, lines[:3]); diff != "" {
		t.Error(diff)
	}
}

func TestTimelineEscapesControlCharacters(t *testing.T) {
	t.Parallel()
	r := &Run{Peers: []string{"a"}, Duration: time.Second, Readings: []Reading{
		{Subject: "get", Peer: "a", Value: `{"\u001b[2J\n":"x"}`},
		{Subject: "get", Peer: "a", At: time.Second, Value: `{"\u001b[2J\n":"x` + "\u009b\u202e" + `"}`},
	}}
	want := []string{
		`change  1.000 s  a  \u001b[2J\u000a "x" → "x\u009b\u202e"`,
		`last    change at 1.000 s: a changed its answer to get`,
		`state   a  {"\u001b[2J\n":"x\u009b\u202e"}`,
	}
	if diff := cmp.Diff(want, explained(r, "get")); diff != "" {
		t.Error(diff)
	}
}

func TestClocksInATextHideNoChange(t *testing.T) {
	t.Parallel()
	r := &Run{Peers: []string{"a"}}
	read := func(role string) []string {
		r.Duration += time.Second
		text := fmt.Sprintf("a:%[1]d\r\nb:%[1]d\r\nc:%[1]d\r\nd:%[1]d\r\nrole:%s", r.Duration/time.Second, role)
		r.Readings = append(r.Readings, Reading{Subject: "info", Peer: "a", At: r.Duration, Value: fmt.Sprintf("%q", text)})
		return explained(r, "info")
	}
	read("slave")
	const change = `change  2.000 s  a  role "slave" → "master"`
	if got := read("master")[0]; !strings.HasPrefix(got, change) {
		t.Errorf("before the clocks are known: got %s, want %s first", got, change)
	}
	for range 5 {
		read("master")
	}
	if diff := cmp.Diff([]string{"note    not shown: frequent changes to a, b, c, d", change}, read("master")[:2]); diff != "" {
		t.Error(diff)
	}
}
