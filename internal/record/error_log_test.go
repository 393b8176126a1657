package record

import (
	"slices"
	"strings"
	"testing"
	"time"

	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

func TestErrorLinesAreTheLastOfEachPeer(t *testing.T) {
	t.Parallel()
	var events []Event
	for i, l := range [][3]string{
		{"bob", "error", "halted"}, {"alice", "error", "first"}, {"alice", "error", "second"}, {"alice", "error", "third"},
		{"bob", "warn", "harmless"}, {"carol", "error", "not concerned"}, {"bob", "error", "too late"},
	} {
		line := &eventv1.Event_LogLine{LogLine: &eventv1.LogLine{Level: l[1], Text: l[2]}}
		events = append(events, Event{At: time.Duration(i) * time.Second, Event: &eventv1.Event{Node: l[0], What: line}})
	}
	got := FailureLog{AtFailed: LoggedErrors(events, []string{"alice", "bob"}, 0, 5*time.Second)}.Lines()
	want := []string{"bob at 0.000 s: halted", "alice at 2.000 s: second", "alice at 3.000 s: third"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func loggedAt(second time.Duration, peer, text string) Event {
	line := &eventv1.Event_LogLine{LogLine: &eventv1.LogLine{Text: text}}
	return Event{At: second * time.Second, Event: &eventv1.Event{Node: peer, What: line}}
}

func TestLinesWithMatchesWholeTokens(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]bool{
		"1000007": true, `{"n":1000007}`: true, "took job_1000007.": true, "job.1000007.json": true,
		"10000071 or 1000007": true, "21000007": false, "12:00:01.1000007": false, "1000007.5": false, "f1000007": false,
	} {
		if got := LinesWith([]Event{loggedAt(0, "db", text)}, "1000007") != nil; got != want {
			t.Errorf("%q: got %t, want %t", text, got, want)
		}
	}
}

func TestNoisyPeerCrowdsOutNoOther(t *testing.T) {
	t.Parallel()
	noise := []Event{loggedAt(4, "db", "a"), loggedAt(5, "db", "b"), loggedAt(6, "db", "c")}
	got := FailureLog{
		WithValue:  []Event{loggedAt(0, "api", "got 7"), loggedAt(1, "api", "queued 7"), loggedAt(2, "w1", "took 7")},
		SinceFault: append([]Event{loggedAt(3, "w1", "stuck")}, noise...),
		AtFailed:   noise,
	}.Lines()
	want := []string{"api at 1.000 s: queued 7", "w1 at 2.000 s: took 7", "w1 at 3.000 s: stuck", "db at 6.000 s: c"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestLogLinesAreMaskedBeforeTheyAreTruncated(t *testing.T) {
	t.Parallel()
	secret := strings.Repeat("secret", 100)
	log := FailureLog{WithValue: []Event{loggedAt(1, "db", secret+strings.Repeat("x", 999))}}
	book := New(Run{})
	book.Mask = strings.NewReplacer(secret, "$KEY").Replace
	book.Write(Change{Step: &Step{Explanation: Explanation{Logged: log.Lines()}}})
	if got := book.Run().Steps[0].ShortLogged()[0]; !strings.Contains(got, ": $KEYx") || !strings.HasSuffix(got, "…") {
		t.Errorf("got %q, want a masked and truncated line", got)
	}
}
