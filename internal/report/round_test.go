package report

import (
	"bytes"
	"strings"
	"testing"

	"peerlab.example/peerlab/internal/record"
)

// TestRoundsInReports checks that reports show which round of a step has failed.
func TestRoundsInReports(t *testing.T) {
	t.Parallel()
	r := &record.Run{Over: true, Suite: "rounds", File: "rounds.lab", Steps: []record.Step{
		{Line: 3, Text: "alice echo $i", Round: "i=1/3", Status: record.Passed},
		{Line: 3, Text: "alice echo $i", Round: "i=2/3", Status: record.Failed, CheckResult: record.CheckResult{Err: "it did not"}},
		{Line: 3, Text: "alice echo $i", Round: "i=3/3", Status: record.Skipped},
	}}
	if e := EntryOf(r, "", ""); e.First != "3: alice echo $i (i=2/3): it did not" {
		t.Errorf("the index shows the first failure as %q", e.First)
	}
	var junit, tap, run, page bytes.Buffer
	for _, err := range []error{WriteJUnit(&junit, r), WriteTAP(&tap, r), writeJSON(&run, r), WritePage(&page, r)} {
		if err != nil {
			t.Fatal(err)
		}
	}
	for _, tt := range []struct{ in, format, want string }{
		{junit.String(), "JUnit", `name="3: alice echo $i (%)"`}, {tap.String(), "TAP", "- 3: alice echo $i (%)"},
		{run.String(), "JSON", `"round": "%"`}, {page.String(), "the page", "<code>alice echo $i (%)</code>"},
	} {
		for _, round := range []string{"i=1/3", "i=2/3", "i=3/3"} {
			if want := strings.Replace(tt.want, "%", round, 1); !strings.Contains(tt.in, want) {
				t.Errorf("%s lacks %s", tt.format, want)
			}
		}
	}
}
