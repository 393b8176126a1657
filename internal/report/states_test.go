package report

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testkit/need"
)

// busyRun returns a run in which alice answers ten times a second for an hour. Her clock always differs, and
// her role changes after every so many answers. Bob answers once.
func busyRun(every int) *record.Run {
	r := &record.Run{Readings: []record.Reading{{Subject: "state", Peer: "bob", Value: `{"role":"none"}`}}}
	for i := range 36_000 {
		value := fmt.Sprintf(`{"role":"%s %d","clock":%d}`, strings.Repeat("x", 100), i/every%2, i)
		r.Readings = append(r.Readings, record.Reading{Subject: "state", Peer: "alice", At: time.Duration(i) * time.Second / 10, Value: value})
	}
	return r
}

func sizeOf(t *testing.T, v any) int {
	t.Helper()
	text, err := json.Marshal(v)
	if err != nil {
		t.Fatal(err)
	}
	return len(text)
}

func TestClocksDoNotDisplaceChanges(t *testing.T) {
	t.Parallel()
	need.Slow(t)
	r := busyRun(600)
	subjects, noRoom := statesOf(r, 30*time.Minute)
	var live liveStates
	for _, one := range r.Readings {
		live.follow(one)
	}
	news := live.takeUpdate()
	for name, s := range map[string]pageSubject{"report": subjects[0], "live page": news.Subjects[0]} {
		changes := 0
		for _, one := range s.Readings {
			if slices.ContainsFunc(one.Changes, func(c pageChange) bool { return c.Path == "role" }) {
				changes++
			}
		}
		if size := sizeOf(t, s); changes != 59 || size > stateBudget*101/100 {
			t.Errorf("the %s has %d changes of the role in %d bytes, want 59 in about %d", name, changes, size, stateBudget)
		}
	}
	if len(subjects[0].Readings)+noRoom != len(r.Readings) || len(news.Subjects[0].Readings)+news.Left != len(r.Readings) {
		t.Errorf("%d and %d readings are counted as left out, which is wrong", noRoom, news.Left)
	}
}

func TestFullPageKeepsReadingsNearTheFailure(t *testing.T) {
	t.Parallel()
	need.Slow(t)
	r := busyRun(1)
	for i := range r.Readings {
		r.Readings[i].At *= 100 // too slow for a field to be restless
	}
	const focus = 50 * time.Hour
	subjects, _ := statesOf(r, focus)
	all := subjects[0].Readings
	if bob, first, last := all[0], all[1], all[len(all)-1]; bob.Gap || !first.Gap || !last.Gap {
		t.Errorf("got %v, %v and %v, want bob's old reading, which still holds, and a gap at each end of alice's", bob, first, last)
	}
	if middle := time.Duration(all[len(all)/2].At) * time.Microsecond; (middle - focus).Abs() > 10*time.Minute {
		t.Errorf("the readings lie around %s, want %s", middle, focus)
	}
}

func TestACounterAloneIsNotRestless(t *testing.T) {
	t.Parallel()
	r := &record.Run{}
	for i := range 100 {
		r.Readings = append(r.Readings, record.Reading{Subject: "metric n", Peer: "alice", At: time.Duration(i) * time.Second, Value: fmt.Sprint(i)})
	}
	subjects, _ := statesOf(r, 0)
	if d := cmp.Diff([]pageChange{{Text: "98 → 99", Was: "98"}}, subjects[0].Readings[99].Changes); d != "" {
		t.Errorf("the last changes (-want +got):\n%s", d)
	}
}

func TestFieldsOf(t *testing.T) {
	t.Parallel()
	wide := "{" + strings.Repeat(`"a":1,`, maxFields) + `"b":2}`
	for value, want := range map[string][][2]string{
		``:                      nil,
		`{"z":[1,2],"a":{}}`:    {{"z", "[1,2]"}, {"a", "{}"}},
		`{}`:                    {{"", "{}"}},
		`1.5`:                   {{"", "1.5"}},
		`{"cut":`:               {{"", `{"cut":`}},
		wide:                    {{"", wide}},
		"{\"\u202e\":\"\x7f\"}": {{shortText("\u202e"), shortText("\"\x7f\"")}},
	} {
		if d := cmp.Diff(want, fieldsOf(value)); d != "" {
			t.Errorf("fieldsOf(%q) (-want +got):\n%s", value, d)
		}
	}
}

func TestFoldPolls(t *testing.T) {
	t.Parallel()
	const ms = time.Millisecond
	r := &record.Run{Steps: []record.Step{{Kind: record.RetryStep, Start: 5000 * ms, Duration: 1000 * ms}}}
	add := func(at time.Duration, peer, result string, workload int) {
		r.Operations = append(r.Operations, record.Operation{Peer: peer, Line: "get", Start: at, End: at + ms, Result: &result, Workload: workload})
	}
	add(100*ms, "alice", "1", 0) // before the retry
	add(200*ms, "alice", "1", 0)
	add(5000*ms, "alice", "2", 0)
	add(5000*ms, "bob", "", 0)
	r.Operations[3].End = 0 // bob was killed
	add(5050*ms, "bob", "2", 0)
	add(5100*ms, "alice", "3", 0)
	add(5200*ms, "alice", "3", 7) // of a workload
	var got []string
	for _, p := range foldPolls(r) {
		got = append(got, fmt.Sprint(p.Start, " ", p.Peer, " ", p.times, "× ", *p.Result))
	}
	want := []string{"100ms alice 1× 1", "200ms alice 1× 1", "5s alice 2× 3", "5s bob 1× ", "5.05s bob 1× 2", "5.2s alice 1× 3"}
	if d := cmp.Diff(want, got); d != "" {
		t.Errorf("(-want +got):\n%s", d)
	}
}
