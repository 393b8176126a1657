package report

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/record"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

// TestLogsKeepTheFailure checks that a peer that logs too much loses only its own lines, far from the failure.
func TestLogsKeepTheFailure(t *testing.T) {
	t.Parallel()
	const lines, failure = 5000, 2000 * time.Second
	r := &record.Run{Duration: lines * time.Second, Steps: []record.Step{{Status: record.Failed, Start: failure}}}
	add := func(peer string, at time.Duration, text string) {
		what := &eventv1.Event_LogLine{LogLine: &eventv1.LogLine{Text: text}}
		r.Events = append(r.Events, record.Event{At: at, Event: &eventv1.Event{Node: peer, What: what}})
	}
	add("quiet", 0, "\x1bhello")
	for i := range lines {
		add("loud", time.Duration(i)*time.Second, strings.Repeat("x", 900))
	}
	b := encodeRun(r)
	if len(b.Logs) != 2 || len(b.Time) != 0 {
		t.Fatalf("got %d logs and %d other events, want 2 and 0", len(b.Logs), len(b.Time))
	}
	quiet, loud := b.Logs[0], b.Logs[1]
	if !slices.Equal(quiet.Text, []string{"hello"}) {
		t.Errorf("the quiet peer has the lines %q, want hello", quiet.Text)
	}
	if loud.Before == 0 || loud.After == 0 || loud.Before+len(loud.Text)+loud.After != lines {
		t.Errorf("%d lines are kept, with %d before and %d after, want %d in all", len(loud.Text), loud.Before, loud.After, lines)
	}
	if !slices.Contains(loud.Time, failure.Microseconds()) {
		t.Error("the line at the failure is left out")
	}
	if data, err := json.Marshal(b.Logs); err != nil || len(data) > logBudget*1.01 || len(data) < logBudget*0.9 {
		t.Errorf("the logs have %d bytes (error %v), want about %d", len(data), err, logBudget)
	}
}
