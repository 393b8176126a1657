package record

import (
	"encoding/json"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

func TestFollowersGetAllChanges(t *testing.T) {
	t.Parallel()
	var got [2][]Change
	follow := func(i int) func(Change) { return func(c Change) { got[i] = append(got[i], c) } }
	b := New(Run{Suite: "chat"}, follow(0), follow(1))
	b.Write(Change{Phase: "starting peers"})
	b.Write(Change{Note: "for people"})
	for _, changes := range got {
		if len(changes) != 3 || changes[0].Begin.Suite != "chat" || changes[1].Phase == "" || changes[2].Note == "" {
			t.Errorf("got %+v, want the beginning, a phase and a note", changes)
		}
	}
}

// write writes changes to a new book.
func write(changes ...Change) *Book {
	b := New(Run{})
	for _, c := range changes {
		b.Write(c)
	}
	return b
}

func TestStepsEndInTheirOrder(t *testing.T) {
	t.Parallel()
	step := func(line int, s Status) Change {
		return Change{Step: &Step{Line: line, Start: time.Duration(line) * ms, Duration: 9 * ms, Status: s}}
	}
	lines := func(steps []Step) (out []int) {
		for _, s := range steps {
			out = append(out, s.Line)
		}
		return out
	}
	r := write(Change{Phase: "starting peers"}, step(1, Running), step(2, Running), step(3, Running), step(2, Passed), step(1, Failed)).Run()
	if !slices.Equal(lines(r.Running), []int{3}) || !slices.Equal(lines(r.Steps), []int{2, 1}) || r.Phase != "" || r.Duration != 11*ms {
		t.Errorf("got %+v, want line 3 running, and lines 2 and 1 ended", r)
	}
}

func TestLivesAreReplaced(t *testing.T) {
	t.Parallel()
	life := func(peer string, from, to time.Duration, s State, end string) Change {
		return Change{Life: &Life{Peer: peer, From: from, To: to, State: s, End: end}}
	}
	r := write(
		life("alice", 0, 0, Starting, ""), life("bob", 0, 0, Starting, ""), life("alice", 0, 1*ms, Up, ""), life("alice", 0, 5*ms, "", "kill"),
		life("alice", 6*ms, 6*ms, Starting, ""), Change{End: &End{Duration: 9 * ms}},
	).Run()
	want := []Life{{Peer: "alice", To: 5 * ms, End: "kill"}, {Peer: "bob", To: 9 * ms, State: Starting}, {Peer: "alice", From: 6 * ms, To: 9 * ms, State: Starting}}
	if d := cmp.Diff(want, r.Lives); d != "" || !r.Over {
		t.Errorf("over %v, want true; lives (-want +got):\n%s", r.Over, d)
	}
}

func TestMeasureReplacesItsNamesake(t *testing.T) {
	t.Parallel()
	round := func(name, why string) Change { return Change{Measure: &Measure{Name: name, Why: why}} }
	r := write(round("sent", "first"), round("heard", ""), round("sent", "second")).Run()
	if len(r.Measures) != 2 || r.Measures[0].Why != "second" {
		t.Errorf("got %+v, want the second sent, and heard", r.Measures)
	}
}

// TestRunDoesNotChange checks that changes to the book do not affect the earlier results of Run.
func TestRunDoesNotChange(t *testing.T) {
	t.Parallel()
	m := Measure{Name: "sent", Samples: []Sample{{Value: 1}}}
	changes := []Change{
		{Section: &Section{Title: "talk"}}, {Step: &Step{Line: 1, Status: Running}}, {Step: &Step{Line: 2, Status: Passed}}, {Life: &Life{Peer: "alice"}},
		{Event: &Event{Event: &eventv1.Event{}}}, {Problem: &Problem{Text: "bob died"}}, {Invariant: &Invariant{Name: "no-duplicates"}}, {Measure: &m},
	}
	b := write(changes...)
	r := b.Run()
	text := func() string {
		out, err := json.Marshal(r)
		if err != nil {
			t.Fatal(err)
		}
		return string(out) + strconv.Itoa(len(r.Running)) + strconv.Itoa(len(r.Events))
	}
	before := text()
	for _, c := range append(changes, Change{SectionEnd: &Section{Duration: ms}}, Change{Step: &Step{Line: 1, Status: Failed}}, Change{End: &End{Duration: ms}}) {
		b.Write(c)
	}
	if d := cmp.Diff(before, text()); d != "" {
		t.Errorf("-before +after:\n%s", d)
	}
}

func TestBriefSteps(t *testing.T) {
	t.Parallel()
	var lines []string
	for i := range outputKept + 5 {
		lines = append(lines, strconv.Itoa(i))
	}
	step := Change{Step: &Step{Status: Failed, Outputs: []Output{{Peer: "alice", Lines: lines}, {Peer: "bob", Lines: lines, Failed: true}}}}
	got := write(step).Run().Steps[0].Outputs
	if len(got) != 1 || got[0].Peer != "bob" || got[0].Lines[0] != "… 5 lines before" || !slices.Equal(got[0].Lines[1:], lines[5:]) {
		t.Errorf("got %+v, want only the last lines of bob", got)
	}
	b := New(Run{})
	b.Verbose = true
	b.Write(step)
	if d := cmp.Diff(step.Step.Outputs, b.Run().Steps[0].Outputs); d != "" {
		t.Errorf("outputs with Verbose (-want +got):\n%s", d)
	}
}

func TestRunInJSON(t *testing.T) {
	t.Parallel()
	m := Measure{Name: "sent", Samples: []Sample{DurationSample("alice", ms, 3*ms), {Value: Never}}, Summary: Summary{Max: Never}}
	want := New(Run{Suite: "chat", Seed: 1<<64 - 1, Peers: []string{"alice"}, Start: time.Unix(1, 2).UTC()})
	for _, c := range []Change{
		{Section: &Section{Title: "talk"}}, {Step: &Step{Line: 1, Text: "all init", Status: Failed, CheckResult: CheckResult{Err: "no"}, Explanation: Explanation{Causes: []string{"a fault"}}}},
		{Life: &Life{Peer: "alice", End: "died"}}, {Problem: &Problem{Text: "alice died"}}, {Invariant: &Invariant{Name: "no-duplicates", OK: true}}, {Measure: &m},
		{End: &End{Duration: 9 * ms, Ready: ms, Interrupted: true, Missed: 3}},
	} {
		want.Write(c)
	}
	text, err := json.Marshal(want.Run())
	if err != nil {
		t.Fatal(err)
	}
	got := &Run{Over: true}
	if err := json.Unmarshal(text, got); err != nil {
		t.Fatal(err)
	}
	if d := cmp.Diff(want.Run(), got); d != "" {
		t.Errorf("-want +got:\n%s", d)
	}
}
