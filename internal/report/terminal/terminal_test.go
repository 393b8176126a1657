package terminal

import (
	"strings"
	"testing"

	"peerlab.example/peerlab/internal/record"
)

// TestPrototypeSummary checks that commands stay in the order in which they ran, for example in a
// repeat, and that filters are in the order of the suite.
func TestPrototypeSummary(t *testing.T) {
	t.Parallel()
	var out strings.Builder
	New(&out, false).Summary(&record.Run{Steps: []record.Step{
		{Line: 2, Text: "one", Status: record.Passed},
		{Line: 3, Text: "two", Status: record.Passed},
		{Line: 2, Text: "one", Status: record.Passed},
		{Line: 6, Filter: "alice second", Status: record.Passed},
		{Line: 5, Filter: "bob first", Status: record.Passed},
		{Line: 5, Filter: "alice first", Status: record.Failed},
	}})
	const want = "command  one  OK\ncommand  two  OK\ncommand  one  OK\n" +
		"event  alice first  FAILED\nevent  bob first  OK\nevent  alice second  OK\n"
	if !strings.HasPrefix(out.String(), want) {
		t.Errorf("got\n%s\nwant\n%s", out.String(), want)
	}
}
