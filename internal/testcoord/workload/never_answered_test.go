package workload

import (
	"strings"
	"testing"

	"peerlab.example/peerlab/internal/record"
)

func TestNodeThatNeverAnswers(t *testing.T) {
	t.Parallel()
	hangs := func(answer object) { clear(answer) }
	rejects := func(answer object) { answer["type"], answer["code"] = "error", 13 }
	for _, tt := range []struct {
		name, fault string
		spoil       func(answer object)
		warns       bool
	}{
		{"hangs", "", hangs, true},
		{"replies with errors", "", rejects, false},
		{"is cut off throughout", "partition n0 n1 | n2", hangs, false},
	} {
		spoil := func(_ *shared, node string, _, answer object) {
			if node == "n2" {
				tt.spoil(answer)
			}
		}
		withNodes(t, "txn-list-append", spoil, func(l *lab) {
			if tt.fault != "" {
				l.fault(tt.fault)
			}
			v := l.run("txn-list-append", [2]string{"rate", "10"})
			if v.Result != record.CheckPassed || strings.Contains(said(v), "warning: n2 never answered") != tt.warns {
				t.Errorf("n2 %s: got %s, %q; want a pass, with a warning: %t", tt.name, v.Result, said(v), tt.warns)
			}
		})
	}
}
