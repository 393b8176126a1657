package record

import (
	"encoding/json"
	"slices"
	"testing"

	"peerlab.example/peerlab/internal/lib/phrase"
)

func TestUpgrade(t *testing.T) {
	t.Parallel()
	var r Run
	if err := json.Unmarshal([]byte(`{"steps": [
		{"kind": "command", "status": "failed"},
		{"kind": "expect", "status": "failed", "empty": true},
		{"kind": "workload", "status": "passed"},
		{"kind": "workload", "status": "failed", "error": "invalid: 1 of 2 values were lost"},
		{"kind": "workload", "status": "failed", "error": "unknown: the check gave up"}
	], "invariants": [
		{"ok": true}, {"empty": true}, {"error": "events were lost"}, {"violations": [{"operations": [{"peer": "bob"}]}]}
	]}`), &r); err != nil {
		t.Fatal(err)
	}
	r.Upgrade()
	got := phrase.Each(r.Results(), func(s Step) Result { return s.Result })
	if want := []Result{"", Inconclusive, CheckPassed, CheckViolated, Undecided, CheckPassed, Inconclusive, Undecided, CheckViolated}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	if got := r.Invariants[3].Peers; !slices.Equal(got, []string{"bob"}) {
		t.Errorf("got the peers %q, want bob", got)
	}
}
